//! Orders short byte arrays without the call to `memcmp` that a derived `Ord` makes.

/// Implements byte order for a newtype over at most 16 bytes.
macro_rules! order_as_number {
    ($name:ident) => {
        impl Ord for $name {
            #[inline]
            fn cmp(&self, other: &Self) -> std::cmp::Ordering {
                let number = |value: &Self| {
                    let mut padded = [0; 16];
                    padded[..value.0.len()].copy_from_slice(&value.0);
                    u128::from_be_bytes(padded)
                };
                number(self).cmp(&number(other))
            }
        }

        impl PartialOrd for $name {
            #[inline]
            fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
                Some(self.cmp(other))
            }
        }
    };
}

pub(crate) use order_as_number;
