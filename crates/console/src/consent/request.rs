//! Reads an authorization request (OpenID Connect Core 3.1.2.1, RFC 7636), and addresses the answer.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use axum::response::Response;
use banyan_service::Service;
use banyan_service::sharing::consent::Client;
use banyan_wire::v1;
use maud::{Html, html};

use super::{PATH, notice};
use crate::i18n::Language;
use crate::ui;

const STATE_BYTES_MAX: usize = 1024;
const NONCE_BYTES_MAX: usize = 512;
/// The request must fit in a cookie.
const QUERY_BYTES_MAX: usize = 3800;
/// A SHA-256 hash in base64url.
const CHALLENGE_BYTES: usize = 43;
/// The parameters that define a valid request.
const KEPT: [&str; 9] = [
    "client_id",
    "redirect_uri",
    "response_type",
    "scope",
    "code_challenge",
    "code_challenge_method",
    "state",
    "nonce",
    "on_behalf_of",
];
const INVALID: &str = "invalid_request";

/// An OAuth error code and its description.
type Fault = (&'static str, &'static str);

/// A valid request.
pub(crate) struct Authorization {
    pub(super) agency: Agency,
    pub(super) organisation: String,
    pub(super) purpose: String,
    pub(crate) assurance: Vec<String>,
    /// What the code is bound to.
    pub(super) binding: v1::Authorization,
    pub(super) is_for_child: bool,
    /// The same text for the same request, however it was written.
    pub(crate) query: String,
    pub(crate) language: Language,
}

/// A client with one of its registered addresses.
pub(crate) struct Agency {
    pub(super) title: String,
    redirect_uri: String,
    state: Option<String>,
    issuer: String,
}

pub(crate) enum Refusal {
    /// This node is no OpenID provider.
    Disabled,
    Unavailable,
    /// The client or its address is not registered, so the browser must not be sent there.
    Unregistered,
    Invalid {
        agency: Box<Agency>,
        fault: Fault,
        /// The client has asked that no page be shown.
        is_silent: bool,
    },
}

/// Each name's values. An empty value counts as none (RFC 6749, section 3.1).
struct Parameters(BTreeMap<String, Vec<String>>);

impl Parameters {
    fn parse(query: &str) -> Self {
        let mut all = BTreeMap::<String, Vec<String>>::new();
        let pairs = form_urlencoded::parse(query.as_bytes()).into_owned();
        for (name, value) in pairs.filter(|(_, value)| !value.is_empty()) {
            all.entry(name).or_default().push(value);
        }
        Self(all)
    }

    /// The value of a parameter that is given once.
    fn get(&self, name: &str) -> Option<&str> {
        match self.0.get(name)?.as_slice() {
            [value] => Some(value),
            _ => None,
        }
    }

    fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or_default()
    }

    fn words(&self, name: &str) -> Vec<&str> {
        self.text(name).split_whitespace().collect()
    }

    fn kept(&self) -> String {
        encode(
            KEPT.iter()
                .filter_map(|name| Some((*name, self.get(name)?))),
        )
    }

    /// The first rule that the request breaks, except those for its client and its scope.
    #[rustfmt::skip]
    fn fault(&self) -> Option<Fault> {
        let has = |name: &str| self.0.contains_key(name);
        let differs = |name: &str, value: &str| has(name) && self.text(name) != value;
        let challenge = self.text("code_challenge");
        let is_challenge = challenge.len() == CHALLENGE_BYTES
            && challenge.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        let prompts = self.words("prompt");
        let rules = [
            (self.0.values().any(|values| values.len() > 1), INVALID, "a parameter is repeated"),
            (has("request"), "request_not_supported", "send plain parameters"),
            (has("request_uri"), "request_uri_not_supported", "send plain parameters"),
            (has("registration"), "registration_not_supported", "the centre registers clients"),
            (!has("response_type"), INVALID, "response_type is missing"),
            (differs("response_type", "code"), "unsupported_response_type", "response_type must be code"),
            (differs("response_mode", "query"), INVALID, "response_mode must be query"),
            (!is_challenge, INVALID, "code_challenge must be a SHA-256 hash in base64url"),
            (self.text("code_challenge_method") != "S256", INVALID, "code_challenge_method must be S256"),
            (self.text("state").len() > STATE_BYTES_MAX, INVALID, "state is too long"),
            (self.text("nonce").len() > NONCE_BYTES_MAX, INVALID, "nonce is too long"),
            (self.kept().len() > QUERY_BYTES_MAX, INVALID, "the request is too long"),
            (differs("on_behalf_of", "child"), INVALID, "on_behalf_of must be child"),
            (prompts.contains(&"none") && prompts.len() > 1, INVALID, "prompt=none excludes other values"),
            (prompts.contains(&"none"), "login_required", "the citizen signs in for each request"),
        ];
        rules.into_iter().find_map(|(is_broken, error, text)| is_broken.then_some((error, text)))
    }
}

impl Authorization {
    /// The language of a request's pages, whether or not it is valid.
    pub(crate) fn language(query: &str, browser: Language) -> Language {
        let given = Parameters::parse(query);
        let mut tags = given
            .words("lang")
            .into_iter()
            .chain(given.words("ui_locales"));
        let wanted = tags.find_map(|tag| Language::from_tag(tag.split('-').next()?));
        wanted.unwrap_or(browser)
    }

    pub(crate) fn read(
        service: &Service,
        query: &str,
        language: Language,
    ) -> Result<Self, Refusal> {
        let issuer = service.issuer().ok_or(Refusal::Disabled)?;
        let given = Parameters::parse(query);
        let client = service.client(given.get("client_id").ok_or(Refusal::Unregistered)?);
        let client = client.or(Err(Refusal::Unavailable))?;
        Self::check(
            &given,
            client.ok_or(Refusal::Unregistered)?,
            issuer,
            language,
        )
    }

    fn check(
        given: &Parameters,
        client: Client,
        issuer: &str,
        language: Language,
    ) -> Result<Self, Refusal> {
        let mut registered = client.redirect_uris.into_iter();
        let redirect_uri = registered.find(|uri| given.get("redirect_uri") == Some(uri.as_str()));
        let agency = Agency {
            title: client.organisation_title,
            redirect_uri: redirect_uri.ok_or(Refusal::Unregistered)?,
            state: given.0.get("state").and_then(|all| all.first().cloned()),
            issuer: issuer.to_owned(),
        };
        let purpose = match given.words("scope")[..] {
            ["openid", id] | [id, "openid"] => client.purposes.into_iter().find(|it| it.id == id),
            _ => None,
        };
        let purpose = match (given.fault(), purpose) {
            (None, Some(purpose)) => purpose,
            (fault, _) => {
                let scope = "the scope must be openid and one purpose that needs consent";
                return Err(Refusal::Invalid {
                    agency: Box::new(agency),
                    fault: fault.unwrap_or(("invalid_scope", scope)),
                    is_silent: given.words("prompt").contains(&"none"),
                });
            }
        };
        Ok(Self {
            binding: v1::Authorization {
                client_id: given.text("client_id").to_owned(),
                redirect_uri: agency.redirect_uri.clone(),
                code_challenge: given.text("code_challenge").to_owned(),
                nonce: given.text("nonce").to_owned(),
            },
            agency,
            organisation: client.organisation,
            purpose: purpose.id,
            assurance: purpose.assurance,
            is_for_child: given.get("on_behalf_of").is_some(),
            query: given.kept(),
            language,
        })
    }

    pub(crate) fn accepts(&self, acr: &str) -> bool {
        self.assurance.iter().any(|level| level == acr)
    }

    pub(crate) fn query_in(&self, language: Language) -> String {
        format!("{}&lang={}", self.query, language.tag())
    }

    /// The address of this request's page.
    pub(crate) fn address(&self) -> String {
        format!("{PATH}?{}", self.query_in(self.language))
    }

    /// The answer without a consent. It never says why, because the reason may be personal.
    pub(crate) fn declined(&self) -> String {
        self.agency.address(&[("error", "access_denied")])
    }
}

impl Agency {
    /// An authorization response. `iss` is from RFC 9207.
    pub(super) fn address(&self, answer: &[(&str, &str)]) -> String {
        let state = self.state.as_deref().map(|state| ("state", state));
        let pairs = answer.iter().copied().chain(state);
        let query = encode(pairs.chain([("iss", self.issuer.as_str())]));
        ui::with_query(&self.redirect_uri, &query)
    }

    pub(super) fn link(&self, language: Language, address: &str) -> Html {
        html! { a.button.secondary id="back" href=(address) { (language.tf("consent.back", &[&self.title])) } }
    }
}

impl Refusal {
    /// Only a silent request is redirected before the user has authenticated (RFC 9700, section
    /// 4.11.2). Others get a link.
    pub(crate) fn respond(self, language: Language, is_authenticated: bool) -> Response {
        let (status, title, actions) = match self {
            Self::Disabled => (StatusCode::NOT_FOUND, "failure.not_found", html! {}),
            Self::Unavailable => (
                StatusCode::SERVICE_UNAVAILABLE,
                "session.unavailable",
                html! {},
            ),
            Self::Unregistered => (StatusCode::BAD_REQUEST, "consent.unregistered", html! {}),
            Self::Invalid {
                agency,
                fault: (error, text),
                is_silent,
            } => {
                let address = agency.address(&[("error", error), ("error_description", text)]);
                if is_silent || is_authenticated {
                    return ui::redirect(&address);
                }
                (
                    StatusCode::BAD_REQUEST,
                    "consent.invalid",
                    agency.link(language, &address),
                )
            }
        };
        notice(language, status, title, None, actions)
    }
}

fn encode<'a>(pairs: impl Iterator<Item = (&'a str, &'a str)>) -> String {
    form_urlencoded::Serializer::new(String::new())
        .extend_pairs(pairs)
        .finish()
}

#[cfg(test)]
mod tests {
    use banyan_service::sharing::consent::ClientPurpose;

    use super::*;

    const ADDRESS: &str = "https://bank.example/back?a=1";

    fn check(query: &str) -> Result<Authorization, Refusal> {
        let client = Client {
            organisation: "bank".into(),
            organisation_title: "Bank".into(),
            purposes: vec![ClientPurpose {
                id: "open".into(),
                title: "Open".into(),
                assurance: Vec::new(),
            }],
            redirect_uris: vec![ADDRESS.into()],
            keys: Vec::new(),
        };
        let given = Parameters::parse(query);
        Authorization::check(&given, client, "https://id", Language::English)
    }

    #[test]
    fn a_damaged_request_is_answered_only_at_the_registered_address_and_survives_a_cookie() {
        let valid = format!(
            "client_id=bank&response_type=code&scope=openid+open&state=a%26b%3B&nonce=n&\
             code_challenge_method=S256&code_challenge={}&{}",
            "c".repeat(CHALLENGE_BYTES),
            encode([("redirect_uri", ADDRESS)].into_iter()),
        );
        let pieces = ["", "&", "=", "%", "%0D%0A", "#", ";", "+", "ệ", "&state=x"];
        let mut outcomes = [0; 3];
        for seed in 0..2000_u32 {
            let mut query = valid.clone();
            let [at, piece, cut, ..] = *blake3::hash(&seed.to_le_bytes()).as_bytes();
            let at = usize::from(at) % (valid.len() - 1);
            let piece = pieces[usize::from(piece) % pieces.len()];
            query.replace_range(at..at + usize::from(cut % 2), piece);
            let (outcome, address) = match check(&query) {
                Ok(asked) => {
                    let again = check(&asked.query_in(Language::Vietnamese)).ok().unwrap();
                    assert!(again.query == asked.query && again.binding == asked.binding);
                    assert!(!asked.query.contains([';', ' ', '"', ',']), "{query}");
                    assert_eq!(asked.purpose, "open");
                    (0, asked.declined())
                }
                Err(Refusal::Invalid { agency, .. }) => (1, agency.address(&[("error", "any")])),
                Err(_) => {
                    outcomes[2] += 1;
                    continue;
                }
            };
            outcomes[outcome] += 1;
            let answer = address.strip_prefix(ADDRESS).unwrap();
            assert!(answer.starts_with("&error=") && answer.ends_with("&iss=https%3A%2F%2Fid"));
            assert!(
                answer
                    .bytes()
                    .all(|byte| byte.is_ascii_graphic() && byte != b'#')
            );
        }
        assert!(outcomes.iter().all(|count| *count > 100), "{outcomes:?}");
    }
}
