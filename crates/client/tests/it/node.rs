//! A node that answers as the test says and remembers what it was asked.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use banyan_wire::errors::{Code, from_status, to_status};
use banyan_wire::operations::Rpc;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::cluster_admin_server::{ClusterAdmin, ClusterAdminServer};
use banyan_wire::v1::consistency::Level;
use banyan_wire::v1::registry_server::{Registry, RegistryServer};
use banyan_wire::v1::{self, ErrorDetail, batch_answer};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tonic::transport::{Certificate, Identity, Server, ServerTlsConfig};
use tonic::{Request, Response, Status, Streaming};

use crate::certificates::Authority;

/// What a node does with one command, or with one call that is no write.
#[derive(Debug, Clone)]
pub(crate) enum Reply {
    /// Accepts it.
    Accept,
    /// Accepts a command of a batch after this long.
    AcceptAfter(Duration),
    /// Accepts it with these findings.
    AcceptWith(Vec<v1::Finding>),
    /// Answers with the registry's "no" of this code.
    Reject(Code),
    /// Refuses it, or fails.
    Fail(Box<ErrorDetail>),
    /// Refuses the whole call, a batch included.
    Refuse(Code),
    /// Queues it, if the request allows that.
    Queue,
    /// Never answers.
    Silence,
    /// Answers with a status that is none of ours.
    Foreign(tonic::Code),
    /// Answers without an outcome.
    Nothing,
    /// Has a person with so many versions, and gives out ten in a page.
    Versions(u32),
    /// Knows everybody, and answers to so many numbers at a time.
    Persons(usize),
    /// Has so many pages of a scan, each with one person, whose id is the page.
    Pages(u8),
}

impl Reply {
    pub(crate) fn fail(detail: ErrorDetail) -> Self {
        Self::Fail(Box::new(detail))
    }

    /// Refuses it, and says where the leader is.
    pub(crate) fn not_leader(leader: &str) -> Self {
        Self::fail(ErrorDetail::new(Code::NotLeader, "another node leads").with_leader(leader))
    }
}

/// Says what the n-th call (from 0) is answered; for a batch, it is asked for each command with its place.
type Script = Arc<dyn Fn(usize, usize) -> Reply + Send + Sync>;

/// What a node saw of one call.
#[derive(Debug, Clone)]
pub(crate) struct Seen {
    /// Keys of the commands, in order; empty for a call that is no write.
    pub(crate) keys: Vec<Vec<u8>>,
    /// The time that the client gave it.
    pub(crate) timeout: Option<String>,
}

pub(crate) struct Node {
    pub(crate) name: String,
    pub(crate) url: String,
    seen: Arc<Mutex<Vec<Seen>>>,
    /// Ends the server when the test ends.
    _tasks: JoinSet<()>,
}

impl Node {
    /// A node whose clients must come from the same authority.
    pub(crate) async fn start(
        authority: &Authority,
        name: &str,
        script: impl Fn(usize, usize) -> Reply + Send + Sync + 'static,
    ) -> Self {
        Self::start_trusting(authority, authority, name, script).await
    }

    /// A node with a certificate of one authority that takes clients of another.
    pub(crate) async fn start_trusting(
        authority: &Authority,
        clients: &Authority,
        name: &str,
        script: impl Fn(usize, usize) -> Reply + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let seen = Arc::new(Mutex::new(Vec::new()));
        let service = Service {
            seen: Arc::clone(&seen),
            script: Arc::new(script),
            streams: Arc::default(),
        };
        let (certificate, key) = authority.node();
        let tls = ServerTlsConfig::new()
            .identity(Identity::from_pem(certificate, key))
            .client_ca_root(Certificate::from_pem(clients.pem()));
        let server = Server::builder()
            .tls_config(tls)
            .unwrap()
            .add_service(RegistryServer::new(service.clone()))
            .add_service(ClusterAdminServer::new(service));
        let mut tasks = JoinSet::new();
        tasks.spawn(async move {
            server
                .serve_with_incoming(TcpListenerStream::new(listener))
                .await
                .unwrap();
        });
        Self {
            name: name.to_owned(),
            url,
            seen,
            _tasks: tasks,
        }
    }

    /// What it was asked up to now.
    pub(crate) fn seen(&self) -> Vec<Seen> {
        self.seen.lock().unwrap().clone()
    }
}

/// An address on which nothing listens: a port that was let go may be another test's by the time it is asked.
pub(crate) fn nowhere() -> String {
    String::from("https://127.0.0.1:1")
}

#[derive(Clone)]
struct Service {
    seen: Arc<Mutex<Vec<Seen>>>,
    script: Script,
    /// End with the service.
    streams: Arc<Mutex<JoinSet<()>>>,
}

impl Service {
    /// Notes a call and says which one it is.
    fn note<T>(&self, request: &Request<T>, keys: Vec<Vec<u8>>) -> usize {
        let timeout = request.metadata().get("grpc-timeout");
        let timeout = timeout.map(|value| value.to_str().unwrap().to_owned());
        let mut seen = self.seen.lock().unwrap();
        seen.push(Seen { keys, timeout });
        seen.len() - 1
    }

    /// A call that is no write.
    async fn plain<Q, A: Default>(&self, request: Request<Q>) -> Result<Response<A>, Status> {
        let call = self.note(&request, Vec::new());
        match (self.script)(call, 0) {
            Reply::Accept | Reply::Nothing => Ok(Response::new(A::default())),
            other => Err(without_answer(other).await),
        }
    }
}

async fn without_answer(reply: Reply) -> Status {
    match reply {
        Reply::Fail(detail) => to_status(&detail),
        Reply::Refuse(code) => to_status(&ErrorDetail::new(code, "refused")),
        Reply::Foreign(code) => Status::new(code, "from a proxy"),
        _ => {
            tokio::time::sleep(Duration::from_secs(3_600)).await;
            Status::cancelled("nobody waits any more")
        }
    }
}

/// A page of a history, as of a position that moves from call to call. A page that goes on must ask for no older state.
fn page(count: u32, call: usize, request: &v1::GetHistoryRequest) -> v1::GetHistoryResponse {
    let level = request.consistency.clone().and_then(|level| level.level);
    let session =
        matches!(&level, Some(Level::Session(session)) if session.token == call.to_string());
    assert_eq!(session, request.after_version > 0, "{level:?}");
    let last = count.min(request.after_version + 10);
    v1::GetHistoryResponse {
        versions: (request.after_version + 1..=last)
            .map(|version| v1::PersonVersion {
                version,
                ..Default::default()
            })
            .collect(),
        more: last < count,
        reversible: Vec::new(),
        relations: Vec::new(),
        as_of: Some(v1::AsOf {
            position: call as u64 + 1,
            token: (call + 1).to_string().into(),
            ..Default::default()
        }),
    }
}

/// The first persons asked for, as of a position that moves from call to call. A call that goes on must ask for no older state.
fn persons(count: usize, call: usize, request: &v1::GetPersonsRequest) -> v1::GetPersonsResponse {
    let level = request.consistency.clone().and_then(|level| level.level);
    let session =
        matches!(&level, Some(Level::Session(session)) if session.token == call.to_string());
    assert_eq!(session, call > 0, "{level:?}");
    let answered = request.pins.iter().take(count);
    v1::GetPersonsResponse {
        answers: answered
            .map(|pin| v1::PersonAnswer {
                person: Some(v1::PersonVersion {
                    pin: pin.clone(),
                    ..Default::default()
                }),
            })
            .collect(),
        more: request.pins.len() > count,
        as_of: Some(v1::AsOf {
            position: call as u64 + 1,
            token: (call + 1).to_string().into(),
            ..Default::default()
        }),
    }
}

/// The page that the cursor names. A further page is asked for by its cursor alone.
fn scanned(count: u8, request: &v1::ScanPersonsRequest) -> v1::ScanPersonsResponse {
    let page = request.cursor.first().copied().unwrap_or_default();
    assert_eq!(page == 0, request.province == "40");
    let next = Some(page + 1).filter(|next| *next < count);
    v1::ScanPersonsResponse {
        persons: vec![v1::PersonVersion {
            person_id: page.into(),
            ..Default::default()
        }],
        cursor: next.map_or_else(Vec::new, |next| vec![next]).into(),
        ..Default::default()
    }
}

fn accepted(call: usize, findings: Vec<v1::Finding>) -> v1::Outcome {
    let accepted = v1::Accepted {
        findings,
        ..Default::default()
    };
    v1::Outcome {
        result: Some(v1::outcome::Result::Accepted(accepted)),
        replayed: call > 0,
        ..Default::default()
    }
}

fn rejected(code: Code) -> v1::Outcome {
    let rejected = v1::Rejected {
        code: code.label().to_owned(),
        name: code.name().to_owned(),
        ..Default::default()
    };
    v1::Outcome {
        result: Some(v1::outcome::Result::Rejected(rejected)),
        ..Default::default()
    }
}

/// Implements the `Registry` and `ClusterAdmin` services from the operation table.
macro_rules! mock {
    (
        routed { Registry { $(
            #[$doc:meta] $name:ident($request:ident) -> $response:ident
                = $method:ident in $($module:ident)::+: $($column:tt),+;
        )+ } $($other:ident $other_rows:tt)* }
        administration { ClusterAdmin { $(
            $a_name:ident($a_request:ident) -> $a_response:ident
                = $a_method:ident in $($a_module:ident)::+: $($a_column:tt),+;
        )+ } $($a_other:ident $a_other_rows:tt)* }
    ) => {
        #[tonic::async_trait]
        impl Registry for Service {
            $(async fn $method(
                &self,
                request: Request<v1::$request>,
            ) -> Result<Response<v1::$response>, Status> {
                let answer = self.reply(request.map(Rpc::into_method)).await?;
                Ok(Response::new(v1::$request::response(answer).unwrap()))
            })+

            type CallsStream = ReceiverStream<Result<v1::CallAnswer, Status>>;

            async fn calls(
                &self,
                request: Request<Streaming<v1::Call>>,
            ) -> Result<Response<Self::CallsStream>, Status> {
                Ok(Response::new(self.stream(request.into_inner())))
            }
        }

        #[tonic::async_trait]
        impl ClusterAdmin for Service {
            $(async fn $a_method(
                &self,
                request: Request<v1::$a_request>,
            ) -> Result<Response<v1::$a_response>, Status> {
                self.plain(request).await
            })+
        }

        fn empty_answer(method: &Method) -> Answer {
            match method {
                $(Method::$name(_) => Answer::$name(Default::default()),)+
                _ => panic!("not a registry method"),
            }
        }
    };
}

banyan_wire::operations!(mock);

/// The outcome of one command, or the reply if it has none.
fn outcome(call: usize, reply: Reply) -> Result<v1::Outcome, Reply> {
    match reply {
        Reply::Accept => Ok(accepted(call, Vec::new())),
        Reply::AcceptWith(findings) => Ok(accepted(call, findings)),
        Reply::Reject(code) => Ok(rejected(code)),
        other => Err(other),
    }
}

impl Service {
    async fn reply(&self, request: Request<Method>) -> Result<Answer, Status> {
        let submissions = match request.get_ref() {
            Method::Submit(one) => std::slice::from_ref(one),
            Method::SubmitBatch(batch) => &batch.submissions,
            _ => &[],
        };
        let keys = submissions.iter().map(|one| one.idempotency_key.to_vec());
        let (call, method) = (self.note(&request, keys.collect()), request.get_ref());
        if let Method::SubmitBatch(_) = method {
            return self.batch(call, submissions.len()).await;
        }
        Ok(match (method, outcome(call, (self.script)(call, 0))) {
            (Method::Submit(_), Ok(outcome)) => Answer::Submit(v1::SubmitResponse {
                outcome: Some(outcome),
                ..Default::default()
            }),
            (Method::Submit(it), Err(Reply::Queue)) if it.queue && !it.hint_leader => {
                Answer::Submit(v1::SubmitResponse {
                    queued: Some(Box::default()),
                    ..Default::default()
                })
            }
            (Method::GetPersons(it), Err(Reply::Persons(count))) => {
                Answer::GetPersons(persons(count, call, it))
            }
            (Method::GetHistory(it), Err(Reply::Versions(count))) => {
                Answer::GetHistory(page(count, call, it))
            }
            (Method::ScanPersons(it), Err(Reply::Pages(count))) => {
                Answer::ScanPersons(scanned(count, it))
            }
            (_, Ok(_) | Err(Reply::Nothing)) => empty_answer(method),
            (_, Err(other)) => return Err(without_answer(other).await),
        })
    }

    async fn batch(&self, call: usize, count: usize) -> Result<Answer, Status> {
        let mut response = v1::SubmitBatchResponse::default();
        for place in 0..count {
            let mut reply = (self.script)(call, place);
            if let Reply::AcceptAfter(delay) = reply {
                tokio::time::sleep(delay).await;
                reply = Reply::Accept;
            }
            let answer = match outcome(call, reply) {
                Ok(outcome) => Some(batch_answer::Answer::Outcome(outcome)),
                Err(Reply::Fail(detail)) => Some(batch_answer::Answer::Error(*detail)),
                Err(Reply::Nothing) => None,
                Err(other) => return Err(without_answer(other).await),
            };
            response.answers.push(v1::BatchAnswer { answer });
        }
        Ok(Answer::SubmitBatch(response))
    }

    /// Answers each call as soon as it can. A status without our details ends the stream.
    fn stream(
        &self,
        mut calls: Streaming<v1::Call>,
    ) -> ReceiverStream<Result<v1::CallAnswer, Status>> {
        let (answers, answered) = mpsc::channel(16);
        let service = self.clone();
        let serving = async move {
            let mut running = JoinSet::new();
            while let Ok(Some(call)) = calls.message().await {
                let (service, answers) = (service.clone(), answers.clone());
                running.spawn(async move { answers.send(service.answer(call).await).await });
            }
            running.join_all().await;
        };
        self.streams.lock().unwrap().spawn(serving);
        ReceiverStream::new(answered)
    }

    async fn answer(&self, call: v1::Call) -> Result<v1::CallAnswer, Status> {
        let time = Duration::from_millis(call.timeout_ms.into());
        let answer = self.reply(timed(call.method.unwrap(), time)).await;
        let answer =
            answer.or_else(|status| from_status(&status).map(Answer::Error).ok_or(status))?;
        Ok(v1::CallAnswer {
            id: call.id,
            answer: Some(answer),
        })
    }
}

fn timed<T>(message: T, time: Duration) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(time);
    request
}
