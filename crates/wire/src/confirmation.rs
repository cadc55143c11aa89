//! The text of a confirmation's QR code: `BNY1.claim.signature.certificate[.intermediate]...`,
//! each part in base64. Base64url would not do: PDF viewers drop a hyphen at the end of a line.

use banyan_domain::{PersonId, Timestamp};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;

const PREFIX: &str = "BNY1.";
/// More than a QR code holds, with room for line breaks.
const TEXT_BYTES_MAX: usize = 4_096;

/// A signature and the signer's certificates.
#[derive(Debug, PartialEq, Eq)]
pub struct Signature {
    /// The signature itself.
    pub bytes: Vec<u8>,
    /// DER certificates, leaf first.
    pub chain: Vec<Vec<u8>>,
}

/// What a node signs.
#[derive(Debug, PartialEq, Eq)]
pub struct Claim {
    /// Whom the confirmation is about.
    pub person: PersonId,
    /// When it was issued.
    pub issued: Timestamp,
    /// The hash of what it states.
    pub statement_hash: [u8; 32],
}

impl Claim {
    /// The signed bytes. Their prefix keeps them apart from TLS handshakes and other clusters.
    pub fn message(&self, cluster: &str) -> Vec<u8> {
        let prefix = format!("Banyan residence confirmation 1\0{cluster}\0");
        [prefix.into_bytes(), self.bytes()].concat()
    }

    /// The text of the code.
    pub fn encode(&self, signature: &Signature) -> String {
        let claim = self.bytes();
        let parts = [&claim, &signature.bytes]
            .into_iter()
            .chain(&signature.chain);
        let parts: Vec<_> = parts.map(|part| STANDARD_NO_PAD.encode(part)).collect();
        format!("{PREFIX}{}", parts.join("."))
    }

    /// Parses a code without checking its signature.
    pub fn decode(text: &str) -> Option<(Self, Signature)> {
        if text.len() > TEXT_BYTES_MAX {
            return None;
        }
        let text: String = text.split_whitespace().collect();
        let parts = text.strip_prefix(PREFIX)?.split('.');
        let mut parts = parts.map(|part| STANDARD_NO_PAD.decode(part).ok());
        let (claim, bytes) = (parts.next()??, parts.next()??);
        let chain = parts.collect::<Option<_>>()?;
        let (person, rest) = claim.split_first_chunk()?;
        let (issued, hash) = rest.split_first_chunk()?;
        let claim = Self {
            person: PersonId(u64::from_be_bytes(*person)),
            issued: Timestamp(i64::from_be_bytes(*issued)),
            statement_hash: hash.try_into().ok()?,
        };
        Some((claim, Signature { bytes, chain }))
    }

    fn bytes(&self) -> Vec<u8> {
        let (person, issued) = (
            self.person.get().to_be_bytes(),
            self.issued.get().to_be_bytes(),
        );
        [&person[..], &issued, &self.statement_hash].concat()
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

    #[test]
    fn a_code_survives_line_breaks_and_no_other_edit() {
        let mut rng = StdRng::seed_from_u64(1);
        for _ in 0..500 {
            let claim = Claim {
                person: PersonId(rng.random()),
                issued: Timestamp(rng.random()),
                statement_hash: rng.random(),
            };
            let signature = Signature {
                bytes: rng.random::<[u8; 71]>().into(),
                chain: vec![rng.random::<[u8; 40]>().into(); rng.random_range(1..4)],
            };
            let text = claim.encode(&signature);
            let original = Some((claim, signature));
            let (head, tail) = text.split_at(rng.random_range(0..text.len()));
            assert_eq!(Claim::decode(&format!("{head}\r\n{tail} ")), original);
            assert_ne!(Claim::decode(head), original);
            let edited = format!("{head}{}{}", rng.random_range('!'..'ÿ'), &tail[1..]);
            assert_eq!(Claim::decode(&edited) == original, edited == text);
        }
    }
}
