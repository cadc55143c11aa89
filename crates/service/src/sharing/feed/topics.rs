//! Topics for an organisation's own messages. Other organisations cannot subscribe to them, because
//! no purpose covers their content.

use banyan_domain::values::Fault;
use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{FeedName, TopicMessage, feed_update::Change};
use banyan_wire::record::feed::TOPIC_MESSAGES;
use banyan_wire::v1::{ChangeTopicRequest, ChangeTopicResponse, ErrorDetail, TopicAction};

use super::dispatcher::CHECKPOINT_INTERVAL;
use super::filter::check_owner;
use super::update::{Plan, commit, refused};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

const TOPICS_MAX: usize = 32;
const SUBJECT_BYTES_MAX: usize = 256;
const TEXT_BYTES_MAX: usize = 4_096;

impl Service {
    /// A random id for a message whose publisher gave none.
    #[must_use]
    pub fn new_message_id(&self) -> String {
        format!("{:032x}", u128::from_be_bytes(self.scan_id().0))
    }
}

pub(super) fn unknown() -> ErrorDetail {
    refused("the organisation has no topic with this name").because("subscription.no_topic", &[])
}

pub(crate) async fn change_topic(
    service: &Service,
    context: &CallContext,
    request: &ChangeTopicRequest,
) -> Result<ChangeTopicResponse, ErrorDetail> {
    let mut faults = Faults::default();
    faults.take("topic", entry_id(&request.topic));
    for (field, text, max) in [
        ("subject", &request.subject, SUBJECT_BYTES_MAX),
        ("text", &request.text, TEXT_BYTES_MAX),
    ] {
        faults
            .0
            .extend((text.len() > max).then(|| Fault::new(field, format!("exceeds {max} bytes"))));
    }
    let method = match request.action() {
        TopicAction::Unspecified => return Err(incomplete("an action is required")),
        TopicAction::Create => "CreateTopic",
        TopicAction::Delete => "DeleteTopic",
        TopicAction::Publish => {
            faults.take("message_id", entry_id(&request.message_id));
            "PublishMessage"
        }
    };
    let name = faults.none(FeedName {
        organisation: context.organisation().into(),
        id: request.topic.clone(),
    })?;
    let plan = |reading: &ReadSnapshot| {
        check_owner(reading, context)?;
        plan(reading, name.clone(), request, service.clock.now_ms())
    };
    let (_, changed) = commit(service, context, (method, &request.topic), &plan).await?;
    Ok(ChangeTopicResponse { changed })
}

fn plan(
    reading: &ReadSnapshot,
    name: FeedName,
    request: &ChangeTopicRequest,
    time_ms: i64,
) -> Plan {
    let subscriptions = reading.read(|view| view.subscriptions())?;
    let slowest = subscriptions
        .iter()
        .filter(|it| it.topic().as_ref() == Some(&name))
        .map(|it| it.delivered)
        .min();
    match (
        request.action(),
        reading.read(|view| view.feed_head(Some(&name)))?,
    ) {
        (TopicAction::Create, Some(_)) | (TopicAction::Delete, None) => Ok(None),
        (TopicAction::Create, None) => {
            if reading.read(|view| view.topics(&name.organisation))?.len() >= TOPICS_MAX {
                return Err(
                    refused(format!("an organisation has at most {TOPICS_MAX} topics"))
                        .because("subscription.topics", &[]),
                );
            }
            Ok(Some(Change::CreateTopic(name)))
        }
        (TopicAction::Delete, _) if slowest.is_some() => {
            Err(refused("the topic has subscriptions").because("subscription.topic_in_use", &[]))
        }
        (TopicAction::Delete, _) => Ok(Some(Change::DeleteTopic(name))),
        (TopicAction::Publish, Some(head)) => {
            let ChangeTopicRequest {
                message_id: id,
                subject,
                text,
                ..
            } = request.clone();
            match reading
                .read(|view| view.topic_messages(&name))?
                .iter()
                .find(|it| it.id == id)
            {
                Some(it) if it.subject == subject && it.text == text => Ok(None),
                Some(_) => Err(refused("another message has this id")),
                None if slowest.is_some_and(|it| it + TOPIC_MESSAGES <= head) => {
                    let text = format!("a subscriber is {TOPIC_MESSAGES} messages behind");
                    Err(ErrorDetail::new(Code::Overloaded, text)
                        .with_retry_after(CHECKPOINT_INTERVAL))
                }
                None => Ok(Some(Change::Publish(TopicMessage {
                    topic: Some(name),
                    id,
                    subject,
                    text,
                    time_ms,
                }))),
            }
        }
        (TopicAction::Publish | TopicAction::Unspecified, _) => Err(unknown()),
    }
}
