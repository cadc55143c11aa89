//! The gate before a service that the tests make up.

use std::pin::Pin;
use std::sync::Mutex;

use banyan_domain::{Actor, NodeId, Principal, Role};
use banyan_service::cluster::metrics::Metrics;
use banyan_service::pipeline::admission::BackpressureCheck;
use banyan_service::pipeline::bodies::BodyBudget;
use banyan_service::pipeline::clock::Clock;
use banyan_service::pipeline::limiter::{ConcurrencyLimiter, Counter};
use tokio_util::sync::CancellationToken;

use super::*;

/// A clock that shows what a test sets.
struct Shown(Mutex<i64>);

impl Clock for Shown {
    fn now_ms(&self) -> i64 {
        *self.0.lock().unwrap()
    }

    fn monotonic(&self) -> std::time::Instant {
        Instant::now().into_std()
    }
}

fn gate(places: usize) -> Arc<Gate> {
    gate_with(places, Box::new(|_| None))
}

fn gate_with(places: usize, room: BackpressureCheck) -> Arc<Gate> {
    Arc::new(Gate {
        room,
        writes: Counter::default(),
        bodies: BodyBudget::new(8 << 20),
        places: ConcurrencyLimiter::new(places),
        streams: ConcurrencyLimiter::new(places),
        forwarded: ConcurrencyLimiter::new(places),
        deadline_max: Duration::from_millis(200),
        metrics: Arc::new(Metrics::new("c", "n", "s")),
        refusals: None,
        clock: Arc::new(Shown(Mutex::new(1_000_000))),
        stop: CancellationToken::new(),
    })
}

fn centre(not_after: i64) -> Peer {
    let actor = Actor {
        principal: Principal::new("centre@central").unwrap(),
        role: Role::Centre,
        admitted_by: NodeId(1),
        authentication: None,
    };
    Peer(Ok(Arc::new(Authenticated {
        actor,
        not_after,
        certificate: Bytes::new(),
    })))
}

fn numbered(role: Role, number: usize) -> Authenticated {
    Authenticated {
        actor: Actor {
            principal: Principal::new(&format!("caller-{number}@central")).unwrap(),
            role,
            admitted_by: NodeId(1),
            authentication: None,
        },
        not_after: i64::MAX,
        certificate: Bytes::new(),
    }
}

fn request(path: &str, peer: Peer, timeout: Option<&str>) -> Request<Body> {
    let mut request = Request::builder().uri(path);
    if let Some(timeout) = timeout {
        request = request.header("grpc-timeout", timeout);
    }
    // One empty message.
    let body = Body::new(axum::body::Body::from(vec![0_u8; 5]));
    let mut request = request.body(body).unwrap();
    request.extensions_mut().insert(peer);
    request
}

const SUBMIT: &str = "/banyan.v1.Registry/Submit";
const READ: &str = "/banyan.v1.Registry/GetPerson";

fn code(answer: &Response<Body>) -> Option<Code> {
    let status = Status::from_header_map(answer.headers())?;
    errors::from_status(&status)?.known_code()
}

type Responding = BoxFuture<'static, Result<Reply, ErrorDetail>>;
type Respond = fn(Entered) -> Responding;

impl Handler for Respond {
    fn serve(&self, call: Entered) -> BoxFuture<'_, Result<Reply, ErrorDetail>> {
        (*self)(call)
    }
}

/// Calls a handler through the gate, as the peer in the request's extensions.
async fn call(gate: &Arc<Gate>, respond: Respond, mut request: Request<Body>) -> Response<Body> {
    let shared = Shared {
        gate: Arc::clone(gate),
        tokens: None,
        handler: Arc::new(respond),
    };
    let gated = Gated::new(shared, request.extensions_mut().remove().unwrap());
    gated.serve(request).await
}

fn message(bytes: Vec<u8>) -> Reply {
    let bytes_max = usize::MAX;
    Reply::Message { bytes, bytes_max }
}

fn at_once(_: Entered) -> Responding {
    Box::pin(std::future::ready(Ok(message(b"a".to_vec()))))
}

fn never(_: Entered) -> Responding {
    Box::pin(std::future::pending())
}

/// Reads the message after the other requests of a test have been admitted, and never responds.
fn reads(entered: Entered) -> Responding {
    Box::pin(async move {
        tokio::task::yield_now().await;
        let _arrived = entered.arrived().await?;
        std::future::pending().await
    })
}

#[tokio::test]
async fn a_handler_that_is_late_is_cut_off() {
    let gate = gate(1);
    for (path, timeout, expected) in [
        (READ, Some("100m"), Code::DeadlineExceeded),
        (SUBMIT, Some("100m"), Code::OutcomeUnknown),
        // The node's own bound, where the caller names none or a longer one.
        (READ, None, Code::DeadlineExceeded),
        (READ, Some("99H"), Code::DeadlineExceeded),
    ] {
        let request = request(path, centre(i64::MAX), timeout);
        let mut answer = Box::pin(call(&gate, never, request));
        // Timers of one runtime fire in order, however late. This one starts after the gate's.
        let allowed = Duration::from_millis(if timeout == Some("100m") { 100 } else { 200 });
        let answer = tokio::select! {
            biased;
            answer = &mut answer => answer,
            () = async { tokio::time::sleep(allowed).await } => panic!("late: {path} {timeout:?}"),
        };
        assert_eq!(code(&answer), Some(expected), "{path} {timeout:?}");
    }
}

#[tokio::test]
async fn past_the_bound_a_request_is_refused_with_a_hint_and_later_ones_are_served() {
    let gate = gate(1);
    let slow = call(&gate, never, request(READ, centre(i64::MAX), Some("100m")));
    let second = call(&gate, at_once, request(READ, centre(i64::MAX), None));
    let (_, refused) = tokio::join!(slow, second);
    let status = Status::from_header_map(refused.headers()).unwrap();
    let detail = errors::from_status(&status).unwrap();
    assert_eq!(detail.known_code(), Some(Code::Overloaded));
    assert!(detail.retry_after().is_some());
    let third = call(&gate, at_once, request(READ, centre(i64::MAX), None)).await;
    assert_eq!(code(&third), None);
}

#[tokio::test]
async fn an_answer_keeps_its_place_until_its_bytes_have_left() {
    let gate = gate(1);
    let read = || call(&gate, at_once, request(READ, centre(i64::MAX), None));
    let mut body = read().await.into_body();
    assert_eq!(code(&read().await), Some(Code::Overloaded));
    let frame =
        std::future::poll_fn(|context| http_body::Body::poll_frame(Pin::new(&mut body), context));
    let frame = frame.await.unwrap().unwrap();
    drop(body);
    // With the connection, which has not written it yet.
    assert_eq!(code(&read().await), Some(Code::Overloaded));
    assert_eq!(frame.into_data().unwrap(), "\0\0\0\0\x01a");
    assert_eq!(code(&read().await), None);
}

#[tokio::test]
async fn of_calls_admitted_together_only_those_respond_that_fit_their_callers_share() {
    let gate = gate(64);
    let large: Respond = |_| {
        Box::pin(async {
            tokio::task::yield_now().await;
            Ok(message(vec![0; 1 << 20]))
        })
    };
    let ask = |path| call(&gate, large, request(path, centre(i64::MAX), None));
    let unread = futures::future::join_all([READ; 16].map(ask)).await;
    let refused = unread
        .iter()
        .filter(|it| code(it) == Some(Code::Overloaded));
    assert_eq!(refused.count(), 12, "half of 8 MiB holds four");
    assert_eq!(code(&ask(SUBMIT).await), None, "an outcome is always sent");
    drop(unread);
    assert_eq!(code(&ask(READ).await), None);
}

#[tokio::test]
async fn one_node_leaves_places_to_others_in_whosever_name_it_forwards() {
    let gate = gate(8);
    let row = authorisation::find(GRPC, READ).unwrap();
    let caller = |number| numbered(Role::Centre, number);
    let entering = (0..8).map(|one| gate.enter_forwarded(NodeId(6), row, &caller(one), None));
    let (inside, refused): (Vec<_>, Vec<_>) = entering.partition(Result::is_ok);
    assert_eq!((inside.len(), refused.len()), (4, 4));
    assert!(
        gate.enter_forwarded(NodeId(7), row, &caller(8), None)
            .is_ok()
    );
    assert!(gate.enter(row, &caller(9), None).is_ok());
    drop(inside);
    assert!(
        gate.enter_forwarded(NodeId(6), row, &caller(0), None)
            .is_ok()
    );
}

#[tokio::test]
async fn a_write_that_consensus_has_no_room_for_is_refused_unread_and_a_read_is_served() {
    let hint = Duration::from_millis(70);
    let gate = gate_with(1, Box::new(move |_| Some(hint)));
    // The service never answers: whatever is answered here has not reached it.
    let refused = call(&gate, never, request(SUBMIT, centre(i64::MAX), None)).await;
    let status = Status::from_header_map(refused.headers()).unwrap();
    let detail = errors::from_status(&status).unwrap();
    assert_eq!(detail.known_code(), Some(Code::Overloaded));
    assert_eq!(detail.retry_after(), Some(hint));
    let served = call(&gate, at_once, request(READ, centre(i64::MAX), None)).await;
    assert_eq!(code(&served), None);
    let late = call(&gate, at_once, request(SUBMIT, centre(999), None)).await;
    assert_eq!(
        code(&late),
        Some(Code::IdentityMissing),
        "identity goes first"
    );
}

#[tokio::test]
async fn writes_being_served_count_for_the_room_until_they_end() {
    // Room for one.
    let full = |before| (before > 0).then_some(Duration::from_millis(70));
    let gate = gate_with(9, Box::new(full));
    let write = || request(SUBMIT, centre(i64::MAX), Some("100m"));
    // One whose message never comes has no part in it.
    let (unread, second) = tokio::join!(call(&gate, never, write()), call(&gate, at_once, write()));
    assert_eq!(code(&unread), Some(Code::OutcomeUnknown));
    assert_eq!(code(&second), None);

    // Both are admitted, and the second is refused when its message arrives.
    let (late, refused) = tokio::join!(call(&gate, reads, write()), call(&gate, reads, write()));
    let codes = [code(&late), code(&refused)];
    assert!(codes.contains(&Some(Code::OutcomeUnknown)) && codes.contains(&Some(Code::Overloaded)));
    let row = authorisation::find(GRPC, SUBMIT).unwrap();
    let served = gate.enter(row, &numbered(Role::Centre, 0), None).unwrap();
    assert_eq!(
        code(&call(&gate, at_once, write()).await),
        Some(Code::Overloaded)
    );
    drop(served);
    assert_eq!(code(&call(&gate, at_once, write()).await), None);
}

#[test]
fn a_flood_of_writes_leaves_the_end_of_the_queue_to_other_callers() {
    let full = |before| (before >= 90).then_some(Duration::from_millis(70));
    let gate = gate_with(1024, Box::new(full));
    let row = authorisation::find(GRPC, SUBMIT).unwrap();
    let write = |number| gate.enter(row, &numbered(Role::Centre, number), None).ok();
    let mut flood: Vec<_> = std::iter::from_fn(|| write(0)).collect();
    let others: Vec<_> = (1..).map_while(write).collect();
    assert_eq!((flood.len(), others.len()), (80, 10));
    flood.pop();
    assert!(write(0).is_none() && write(1).is_some());
}

#[test]
fn a_full_node_admits_health_checks_and_operators_up_to_a_reserve() {
    let gate = gate(16);
    let admitted = |path, role, from: usize| -> Vec<_> {
        let row = authorisation::find(GRPC, path).unwrap();
        (from..)
            .map_while(|number| gate.enter(row, &numbered(role, number), None).ok())
            .collect()
    };
    let reads = admitted(READ, Role::Centre, 0);
    assert_eq!(reads.len(), 16);
    assert_eq!(
        admitted("/grpc.health.v1.Health/Check", Role::Centre, 20).len(),
        2
    );
    let operators = admitted("/banyan.v1.ClusterAdmin/Status", Role::Operator, 30);
    assert_eq!(
        (operators.len(), admitted(READ, Role::Centre, 40).len()),
        (2, 0)
    );
}

#[tokio::test]
async fn a_connection_does_not_outlive_its_certificate() {
    let gate = gate(1);
    // The clock shows second 1000.
    for (not_after, expected) in [(1_000, None), (999, Some(Code::IdentityMissing))] {
        let answer = call(&gate, at_once, request(READ, centre(not_after), None)).await;
        assert_eq!(code(&answer), expected, "{not_after}");
    }
}

#[tokio::test]
async fn a_connection_without_an_accepted_identity_gets_nothing() {
    let gate = gate(1);
    for (fault, expected) in [
        (IdentityFault::Missing, Code::IdentityMissing),
        (IdentityFault::NoIdentity, Code::IdentityMissing),
        (IdentityFault::OtherCluster, Code::IdentityOtherCluster),
        (IdentityFault::WrongAuthority, Code::AuthorityMismatch),
        (IdentityFault::UnknownAuthority, Code::AuthorityMismatch),
    ] {
        for path in [READ, SUBMIT, "/nowhere"] {
            let answer = call(&gate, at_once, request(path, Peer(Err(fault)), None)).await;
            assert_eq!(code(&answer), Some(expected), "{path}");
        }
    }
}

#[tokio::test]
async fn a_timeout_that_is_not_grpcs_is_a_request_fault() {
    let gate = gate(1);
    let answer = call(
        &gate,
        at_once,
        request(READ, centre(i64::MAX), Some("soon")),
    )
    .await;
    assert_eq!(code(&answer), Some(Code::InvalidFields));
}

#[test]
fn timeouts_are_read_as_grpc_writes_them() {
    assert_eq!(parse_timeout("250m"), Some(Duration::from_millis(250)));
    assert_eq!(parse_timeout("1H"), Some(Duration::from_secs(3600)));
    for wrong in ["", "S", "123456789S", "1", "-1S", "1x", "1 S", "1µ"] {
        assert_eq!(parse_timeout(wrong), None, "{wrong}");
    }
}

#[test]
fn the_text_of_a_foreign_error_is_not_passed_on() {
    let detail = foreign_detail(&Status::internal("quotes Zzmarkedname"));
    assert!(!detail.message.contains("Zzmarked"));
    assert_eq!(detail.known_code(), Some(Code::InvalidFields));
}
