//! Reads, checks and searches: by area for an office, and under a purpose for an agency.

use std::collections::BTreeSet;

use banyan_domain::values::Agreement;
use banyan_domain::{FindingCode, PersonId, Pin, Role};
use banyan_service::pipeline::comparison::Comparing;
use banyan_service::pipeline::long_work::Size;
use banyan_wire::v1::{self, get_person_request::Number};

use crate::attributes::{self, Attributes, LIFE_STATUSES};
use crate::claims::{claims, judge, require_possible};
use crate::error::{Error, Result};
use crate::expression::{Expression, Operator};
use crate::request::Request;

/// The attribute that holds the UIN of a request, if the person has another one now.
pub(crate) const REPLACED_UIN: &str = "replacedUin";
const MATCHES_MAX: u32 = 100;
const IDENTITY: [&str; 5] = [
    "fullName",
    "firstName",
    "middleName",
    "lastName",
    "dateOfBirth",
];

impl Request {
    pub(crate) fn is_agency(&self) -> bool {
        self.actor().role == Role::Agency
    }

    /// A record's `personId`, or `None` if it is deleted for the caller.
    pub(crate) fn alias(&self, record: u64) -> Result<Option<String>> {
        Ok(self.service.alias_for(self.actor(), PersonId(record))?)
    }

    pub(crate) async fn by_uin(&self, uin: &str) -> Result<v1::PersonVersion> {
        self.undeleted(self.unvoided(uin).await?)
    }

    fn undeleted(&self, person: v1::PersonVersion) -> Result<v1::PersonVersion> {
        match self.alias(person.person_id)? {
            Some(_) => Ok(person),
            None => Err(Error::not_found("person")),
        }
    }

    /// [`Self::by_uin`], even if the person is deleted for the caller.
    pub(crate) async fn unvoided(&self, uin: &str) -> Result<v1::PersonVersion> {
        unvoided(self.call(self.look_up(uin)).await?)
    }

    fn look_up(&self, uin: &str) -> v1::GetPersonRequest {
        v1::GetPersonRequest {
            number: Some(Number::Pin(uin.into())),
            consistency: self.consistency(),
            purpose: self.purpose(),
            inferred: true,
            ..Default::default()
        }
    }

    /// The attributes that the caller may read. An agency gets only the fields that hold `names`.
    pub(crate) async fn read(&self, uin: &str, names: &[&str]) -> Result<Attributes> {
        Pin::parse(uin).map_err(|rule| Error::invalid("uin", rule))?;
        if !self.is_agency() {
            let person = self.by_uin(uin).await?;
            return Ok(self.flagged(uin, attributes::of(&person)));
        }
        self.read_for(uin, self.granted_purpose().await?.id, names)
            .await
    }

    /// [`Self::read`] for an agency, under the given purpose.
    pub(crate) async fn read_for(
        &self,
        uin: &str,
        purpose: String,
        names: &[&str],
    ) -> Result<Attributes> {
        Pin::parse(uin).map_err(|rule| Error::invalid("uin", rule))?;
        let mut query = self.agency_query(uin, purpose, &[])?;
        narrow(&mut query, names.iter().copied());
        let response = self.call(query).await?;
        Ok(self.flagged(uin, released(uin, response)))
    }

    /// Notes in the attributes, and for the response's header, that a UIN has been replaced.
    fn flagged(&self, asked: &str, mut known: Attributes) -> Attributes {
        let current = attributes::text(&known, "uin");
        if current != asked {
            self.current_uin.get_or_init(|| current.into());
            known.insert(REPLACED_UIN.into(), asked.into());
        }
        known
    }

    /// The outcome of each expression. One about an unknown attribute is undecided.
    pub(crate) async fn check(
        &self,
        uin: &str,
        expressions: &[Expression],
    ) -> Result<Vec<Agreement>> {
        Pin::parse(uin).map_err(|rule| Error::invalid("uin", rule))?;
        validate(expressions)?;
        if !self.is_agency() {
            let read = Comparing(self.look_up(uin), claims(expressions));
            let (response, outcomes) = self.call(read).await?;
            let person = self.undeleted(unvoided(response)?)?;
            if expressions.iter().any(|it| withholds(&person, it)) {
                return Err(self
                    .refuse("outside the caller's area, only identity attributes can be checked"));
            }
            let mut known = self.flagged(uin, attributes::of(&person));
            let request = FindingCode::VoidRequested.label();
            if person.findings.iter().any(|it| it.code == request) {
                known.remove("uin");
            }
            return Ok(judge(expressions, &known, &outcomes.concat()));
        }
        // A relative's own CMND is compared but not released, so one query gets one guess.
        let mut seen = BTreeSet::new();
        if (expressions.iter().map(|it| it.attribute_name.as_str()))
            .any(|name| name.ends_with("cmnd") && !seen.insert(name))
        {
            return Err(self.refuse("the purpose allows one comparison of each CMND"));
        }
        let entry = self.granted_purpose().await?;
        let purpose = entry.purpose.unwrap_or_default();
        let mut query = self.agency_query(
            uin,
            entry.id,
            if purpose.identity_required {
                expressions
            } else {
                &[]
            },
        )?;
        narrow(&mut query, expressions.iter().map(|it| &*it.attribute_name));
        query.fields.retain(|it| purpose.released.contains(it));
        // The query itself compares what it does not release.
        let unreleased = |it: &Expression| {
            attributes::field(&it.attribute_name)
                .filter(|field| !purpose.released.iter().any(|it| it == field.label()))
        };
        self.claim(
            &mut query,
            expressions.iter().filter(|it| unreleased(it).is_some()),
        )?;
        let mut read = Comparing(query, Vec::new());
        // Without claims of its own, the read can be relayed to the leader.
        if !read.0.fields.is_empty() {
            read.1 = claims(expressions);
        }
        let (response, outcomes) = self.call(read).await?;
        let verified = Vec::from_iter(
            (expressions.iter()).map(|it| Some(response.agreement(unreleased(it)?.label()))),
        );
        let is_doubted = response.agreement("pin") == Agreement::Undecided;
        let mut known = self.flagged(uin, released(uin, response));
        if is_doubted {
            known.remove("uin");
        }
        let judged = judge(expressions, &known, &outcomes.concat());
        let outcomes = verified.into_iter().zip(judged);
        Ok(Vec::from_iter(
            outcomes.map(|(verified, judged)| verified.unwrap_or(judged)),
        ))
    }

    /// Adds claims to a query.
    fn claim<'a>(
        &self,
        query: &mut v1::QueryPersonRequest,
        expressions: impl Iterator<Item = &'a Expression>,
    ) -> Result<()> {
        let mut claims = Attributes::new();
        for it in expressions {
            // Ranges would reveal the value, and the service takes every place to be in VN.
            let is_exact = it.operator == Operator::Equal
                && !(it.attribute_name.ends_with(".country") && it.value == "VN");
            if !is_exact
                || claims
                    .insert(it.attribute_name.clone(), it.value.clone())
                    .is_some()
            {
                return Err(self.refuse(format!(
                    "the purpose does not allow this comparison of {}",
                    it.attribute_name
                )));
            }
        }
        let status = attributes::number(attributes::text(&claims, "lifeStatus"), LIFE_STATUSES);
        query.claimed_life_status = status.map_err(|rule| Error::invalid("lifeStatus", rule))?;
        query.claimed = Some(with_whole_name(&claims)?.into());
        Ok(())
    }

    /// The persons who satisfy all expressions, each with their `personId`.
    pub(crate) async fn find(
        &self,
        expressions: &[Expression],
    ) -> Result<Vec<(String, v1::PersonVersion)>> {
        validate(expressions)?;
        require_known(expressions)?;
        let keys = equal_values(
            expressions,
            &[
                "uin",
                "cmnd",
                "fullName",
                "firstName",
                "middleName",
                "lastName",
                "dateOfBirth",
            ],
        );
        let mut data = attributes::apply(v1::PersonData::default(), &keys)?;
        let has = |name: &str| keys.contains_key(name);
        let is_whole = has("fullName") || has("firstName") && has("middleName") && has("lastName");
        if has("uin") || has("cmnd") {
            data.name = None;
        } else if !has("fullName") && !has("firstName") {
            return Err(Error::invalid(
                "attributes",
                "must give uin, cmnd, fullName or firstName exactly",
            ));
        } else if !is_whole {
            data.name = data.name.map(|it| v1::PersonName {
                given: it.given,
                ..Default::default()
            });
        }
        let request = v1::FindPersonsRequest {
            pin: attributes::text(&keys, "uin").into(),
            cmnd: data.cmnd,
            name: data.name,
            birth_date: data.birth_date,
            consistency: self.consistency(),
            purpose: self.purpose(),
            limit: MATCHES_MAX,
            approximate: !is_whole || !has("dateOfBirth"),
            page: 0,
        };
        let (response, outcomes) = self.call(Comparing(request, claims(expressions))).await?;
        if response.more {
            return Err(Error::invalid(
                "attributes",
                "too many candidates; give fullName and dateOfBirth",
            ));
        }
        let size = Size::Records(response.persons.len() * expressions.len());
        let filter = || -> Result<_> {
            let mut found = Vec::new();
            for (at, person) in response.persons.into_iter().enumerate() {
                let own = outcomes.get(at).map(Vec::as_slice).unwrap_or_default();
                let judged = judge(expressions, &attributes::of(&person), own);
                if judged.iter().all(|it| *it == Agreement::Matches) {
                    found.extend(self.alias(person.person_id)?.map(|id| (id, person)));
                }
            }
            Ok(found)
        };
        self.service.compute(self.actor(), size, filter).await
    }

    /// The purpose in the header, or the organisation's only one. The query checks it.
    pub(crate) async fn granted_purpose(&self) -> Result<v1::DirectoryEntry> {
        let mut granted = self.call(v1::WhoAmIRequest {}).await?.purposes;
        match self.header("banyan-purpose") {
            Some(id) => Ok(granted
                .into_iter()
                .find(|it| it.id == id)
                .unwrap_or_else(|| v1::DirectoryEntry {
                    id: id.into(),
                    ..Default::default()
                })),
            None if granted.len() > 1 => Err(Error::invalid(
                "Banyan-Purpose",
                "must name one of the organisation's purposes",
            )),
            None => granted
                .pop()
                .ok_or_else(|| self.refuse("the caller has no purpose")),
        }
    }

    /// A query with the name and birth date from the header or, without it, from `expressions`.
    pub(crate) fn agency_query(
        &self,
        uin: &str,
        purpose: String,
        expressions: &[Expression],
    ) -> Result<v1::QueryPersonRequest> {
        let identity: Attributes = match self.header("banyan-identity") {
            Some(header) => form_urlencoded::parse(header.as_bytes())
                .map(|(name, value)| (name.into(), value.into()))
                .collect(),
            None => equal_values(expressions, &IDENTITY),
        };
        if identity.keys().any(|it| !IDENTITY.contains(&it.as_str())) {
            return Err(Error::invalid(
                "Banyan-Identity",
                "must have the form fullName=...&dateOfBirth=...",
            ));
        }
        let v1::PersonData {
            name, birth_date, ..
        } = with_whole_name(&identity)?;
        Ok(v1::QueryPersonRequest {
            purpose,
            pin: uin.into(),
            name,
            birth_date,
            consistency: self.consistency(),
            ..Default::default()
        })
    }
}

fn unvoided(response: v1::GetPersonResponse) -> Result<v1::PersonVersion> {
    match response.person {
        Some(person) if person.life_status() != v1::LifeStatus::Voided => Ok(person),
        _ => Err(Error::not_found("person")),
    }
}

fn withholds(person: &v1::PersonVersion, expression: &Expression) -> bool {
    attributes::field(&expression.attribute_name)
        .is_some_and(|field| person.withheld.iter().any(|it| it == field.label()))
}

/// Asks only for the fields of these attributes, because the access record lists all that return.
fn narrow<'a>(query: &mut v1::QueryPersonRequest, names: impl Iterator<Item = &'a str>) {
    let fields = BTreeSet::from_iter(names.filter_map(attributes::field));
    query.fields = fields.into_iter().map(|it| it.label().into()).collect();
    query.only_fields = true;
}

pub(crate) fn require_known(expressions: &[Expression]) -> Result<()> {
    let unknown = expressions
        .iter()
        .find(|it| !attributes::is_known(&it.attribute_name));
    unknown.map_or(Ok(()), |it| Err(attributes::unknown(&it.attribute_name)))
}

fn validate(expressions: &[Expression]) -> Result<()> {
    if expressions.is_empty() {
        return Err(Error::invalid("attributes", "at least one must be given"));
    }
    for it in expressions
        .iter()
        .filter(|it| attributes::is_known(&it.attribute_name))
    {
        let invalid = |rule| Error::invalid(&it.attribute_name, rule);
        let value = it.value.as_str().filter(|it| !it.trim().is_empty());
        let value = value.ok_or_else(|| invalid("must be a string that is not empty"))?;
        if it.attribute_name == "dateOfBirth" {
            attributes::parse_date(value).map_err(invalid)?;
        }
        require_possible(it)?;
    }
    Ok(())
}

/// The service compares whole names, so a part would be reported as a mismatch.
fn with_whole_name(given: &Attributes) -> Result<v1::PersonData> {
    let data = attributes::apply(v1::PersonData::default(), given)?;
    if data.name.is_some() && !given.contains_key("fullName") {
        attributes::require(given, &["firstName", "lastName"])?;
    }
    Ok(data)
}

fn equal_values(expressions: &[Expression], names: &[&str]) -> Attributes {
    let found = expressions
        .iter()
        .filter(|it| it.operator == Operator::Equal && names.contains(&it.attribute_name.as_str()));
    found
        .map(|it| (it.attribute_name.clone(), it.value.clone()))
        .collect()
}

pub(crate) fn released(uin: &str, response: v1::QueryPersonResponse) -> Attributes {
    let response = response.without_doubted();
    attributes::of(&v1::PersonVersion {
        pin: if response.replaced {
            response.current_pin
        } else {
            uin.into()
        },
        data: response.data,
        life_status: response.life_status,
        ..Default::default()
    })
}
