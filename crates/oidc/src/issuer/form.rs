//! The parameters of a token request (RFC 6749, section 3.2).

use std::collections::BTreeMap;

use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;
use url::form_urlencoded;

pub(super) fn invalid(text: impl Into<String>) -> ErrorDetail {
    ErrorDetail::new(Code::InvalidFields, text.into())
}

pub(super) struct Form(BTreeMap<String, String>);

impl Form {
    pub(super) fn parse(body: &[u8]) -> Result<Self, ErrorDetail> {
        let mut parameters = BTreeMap::new();
        for (name, value) in form_urlencoded::parse(body).into_owned() {
            if parameters.insert(name, value).is_some() {
                return Err(invalid("a parameter is repeated"));
            }
        }
        Ok(Self(parameters))
    }

    /// An empty parameter counts as omitted.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0
            .get(name)
            .map(String::as_str)
            .filter(|value| !value.is_empty())
    }

    pub(super) fn required(&self, name: &'static str) -> Result<&str, ErrorDetail> {
        self.get(name)
            .ok_or_else(|| invalid(format!("{name} is required")))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]
        #[test]
        fn a_value_survives_and_a_repetition_in_any_spelling_is_refused(
            value in ".{1,9}",
            others in "([a%=+&]|%ff|ệ){0,6}",
            again in "(c|%63)od(e|%65)(=|=a)?",
        ) {
            let encoded: String = form_urlencoded::byte_serialize(value.as_bytes()).collect();
            let body = format!("code={encoded}&x{}", others.replace('&', ";"));
            let form = Form::parse(body.as_bytes()).unwrap();
            prop_assert_eq!(form.get("code"), Some(value.as_str()));
            let repeated = format!("{body}&{others}&{again}");
            prop_assert!(Form::parse(repeated.as_bytes()).is_err());
        }
    }
}
