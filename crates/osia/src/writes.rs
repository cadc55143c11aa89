//! Commands. A request consists of named steps, and a retry skips those that were accepted.

use banyan_domain::{FindingCode, IdempotencyKey, Pin, Timestamp};
use banyan_service::pipeline::commands::derived_keys::Progress;
use banyan_wire::errors::Code;
use banyan_wire::person::{Entry, take_birth};
use banyan_wire::v1::{self, DocumentKind, ErrorDetail, LegalBasis, command::Kind, outcome};
use bytes::Bytes;
use serde_json::{Value, json};

use crate::attributes::{self, Attributes};
use crate::error::{Error, Result};
use crate::request::Request;

fn hash(name: &str) -> [u8; 10] {
    let mut hash = [0; 10];
    hash.copy_from_slice(&blake3::hash(name.as_bytes()).as_bytes()[..10]);
    hash
}

impl Request {
    /// Identifies the request. Clients reuse a `transactionId` for the calls of one procedure, so
    /// the operation and its input count too.
    pub(crate) fn digest(&self) -> String {
        self.digest.get_or_init(|| self.compute_digest()).clone()
    }

    fn compute_digest(&self) -> String {
        let mut query = self.query.clone();
        query.sort();
        let body = self.json::<Value>().map(|mut body| {
            body.sort_all_objects();
            body
        });
        let body = body.unwrap_or_else(|_| blake3::hash(&self.body).to_string().into());
        let headers = ["banyan-document", "banyan-death-date"].map(|name| self.header(name));
        let mut parts = json!([
            self.actor().principal.as_str(),
            self.route.row.name,
            self.path,
            query,
            headers,
            null
        ]);
        // `json!` would copy the tree.
        parts[5] = body;
        hex::encode(&blake3::hash(parts.to_string().as_bytes()).as_bytes()[..16])
    }

    /// A command with the office and source document that the headers give.
    pub(crate) fn command(&self, basis: LegalBasis, kind: Kind) -> Result<v1::Command> {
        let document = match self.header("banyan-document") {
            None => Some((DocumentKind::Other, format!("OSIA-{}", self.digest()))),
            Some(header) => header.split_once(' ').and_then(|(kind, number)| {
                let kind =
                    DocumentKind::from_str_name(&format!("DOCUMENT_KIND_{}", kind.to_uppercase()));
                Some((kind?, number.to_owned()))
            }),
        };
        let rule = "must be a kind and a number, such as `authority_decision QD-41`";
        let (document, number) = document.ok_or_else(|| Error::invalid("Banyan-Document", rule))?;
        let office = self.header("banyan-office").map(String::from);
        let own = || self.service.office_of(&self.actor().principal);
        Ok(v1::Command {
            office: office.or_else(own).unwrap_or_else(|| "OSIA".into()),
            legal_basis: basis.into(),
            document: Some(v1::SourceDocument {
                kind: document.into(),
                number,
                issued: None,
            }),
            kind: Some(kind),
        })
    }

    /// The command that registers a person, under the attribute `uin` if there is one.
    pub(crate) fn registration(&self, given: &Attributes, is_birth: bool) -> Result<v1::Command> {
        let mut data = attributes::apply(v1::PersonData::default(), given)?;
        let pin = attributes::text(given, "uin").to_owned();
        attributes::require(given, &["dateOfBirth", "gender"])?;
        if !is_birth || given.contains_key("nationality") {
            attributes::require(given, &["nationality"])?;
        }
        if is_birth && data.birth_registration_place.is_none() {
            // A reserved PIN opens with the province that `generateUIN` was given.
            data.birth_registration_place = Pin::parse(&pin).ok().and_then(|it| {
                Some(v1::Place {
                    province: it.bucket().province()?.as_str().into(),
                    ..Default::default()
                })
            });
        }
        if pin.is_empty() && data.birth_registration_place.is_none() {
            return Err(Error::invalid(
                "birthRegistrationPlace.province",
                "must be given, unless uin is",
            ));
        }
        if given.get("lifeStatus").is_some_and(|it| it != "ALIVE") {
            return Err(Error::invalid(
                "lifeStatus",
                "must be ALIVE; record a death after the registration",
            ));
        }
        if !is_birth {
            let form = v1::RegisterPerson {
                data: Some(data),
                pin,
                ..Default::default()
            };
            return self.command(LegalBasis::Collection, Kind::RegisterPerson(Box::new(form)));
        }
        Entry::fill_birth_defaults(&mut data, |entry| attributes::states(given, entry));
        let birth = v1::RegisterBirth {
            pin,
            ..take_birth(&mut data)
        };
        if data != v1::PersonData::default() {
            let rule =
                "a birth has no cmnd, residence, religion, blood group, marital status or spouse";
            return Err(Error::invalid("biographicData", rule));
        }
        self.command(
            LegalBasis::BirthRegistration,
            Kind::RegisterBirth(Box::new(birth)),
        )
    }

    /// Whether an earlier attempt at this request completed a step.
    pub(crate) async fn done(&self, step: &str) -> Result<bool> {
        Ok(matches!(
            self.progress(&(self.digest() + step)).await?,
            Progress::Accepted(_)
        ))
    }

    /// Submits a step of this request, unless an earlier attempt completed it.
    pub(crate) async fn submit(&self, step: &str, command: v1::Command) -> Result<v1::Accepted> {
        match self.query("transactionId") {
            Some(_) => self.submit_once(&(self.digest() + step), command).await,
            None => self.send(self.fresh_key()?, command, false).await,
        }
    }

    /// Submits a command, unless the caller has had one accepted under this name.
    pub(crate) async fn submit_once(
        &self,
        name: &str,
        command: v1::Command,
    ) -> Result<v1::Accepted> {
        self.complete(self.progress(name).await?, command).await
    }

    /// Registers a person, unless any caller has done so under this name. With `needs_pin`, a
    /// registration that would get no PIN is refused beforehand.
    pub(crate) async fn register_once(
        &self,
        name: &str,
        command: v1::Command,
        needs_pin: bool,
    ) -> Result<v1::Accepted> {
        let progress = || {
            Box::pin(
                self.service
                    .shared_progress(self.context.clone(), hash(name)),
            )
        };
        let before = progress().await?;
        if needs_pin
            && matches!(before, Progress::Pending(_))
            && let Ok(tried) = self.dry_run(command.clone()).await
            && tried
                .findings
                .iter()
                .any(|it| it.code == FindingCode::PinMissing.label())
        {
            let rule = "no UIN can be assigned; it needs the gender, a birth since 1900 and a known place of birth registration";
            return Err(Error::invalid("biographicData", rule));
        }
        match self.complete(before, command).await {
            // Another caller may have been faster.
            Err(error) if error.is(Code::FormAlreadyRegistered) => match progress().await? {
                Progress::Accepted(accepted) => Ok(accepted),
                Progress::Pending(_) => Err(error),
            },
            result => result,
        }
    }

    async fn complete(&self, progress: Progress, command: v1::Command) -> Result<v1::Accepted> {
        match progress {
            Progress::Accepted(accepted) => Ok(accepted),
            Progress::Pending(key) => self.send(key, command, false).await.map_err(|error| {
                if error.is(Code::IdempotencyKeyReused) {
                    return Error::conflict(
                        "another attempt at this request was in progress; repeat it",
                    );
                }
                error
            }),
        }
    }

    pub(crate) async fn dry_run(&self, command: v1::Command) -> Result<v1::Accepted> {
        self.send(self.fresh_key()?, command, true).await
    }

    async fn progress(&self, name: &str) -> Result<Progress> {
        Ok(Box::pin(self.service.progress(self.context.clone(), hash(name))).await?)
    }

    fn fresh_key(&self) -> Result<IdempotencyKey> {
        let mut random = [0; 10];
        let filled = ring::rand::SecureRandom::fill(&ring::rand::SystemRandom::new(), &mut random);
        filled.map_err(|_| ErrorDetail::new(Code::NodeFault, "no random numbers are available"))?;
        Ok(IdempotencyKey::new(
            Timestamp(self.service.clock.now_ms()),
            random,
        ))
    }

    async fn send(
        &self,
        key: IdempotencyKey,
        command: v1::Command,
        dry_run: bool,
    ) -> Result<v1::Accepted> {
        let idempotency_key = Bytes::copy_from_slice(key.as_bytes());
        let request = v1::SubmitRequest {
            idempotency_key,
            command: Some(command),
            dry_run,
            hint_leader: false,
            queue: false,
            sent_before: false,
        };
        match self.call(request).await?.outcome.and_then(|it| it.result) {
            Some(outcome::Result::Accepted(accepted)) => Ok(accepted),
            Some(outcome::Result::Rejected(v1::Rejected {
                code,
                name,
                mut message,
                faults,
                causes,
            })) => {
                if code == Code::DocumentInsufficient.label() {
                    message += "; name the document in the header Banyan-Document";
                }
                Err(ErrorDetail {
                    code,
                    name,
                    message,
                    faults,
                    causes,
                    ..Default::default()
                }
                .into())
            }
            None => {
                Err(ErrorDetail::new(Code::OutcomeUnknown, "the leader sent no outcome").into())
            }
        }
    }
}
