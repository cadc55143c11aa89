//! A search is held in progress by a log subscriber that does not return.

use std::sync::{Arc, Mutex};
use std::thread;

use tokio::sync::Notify;
use tracing::{Event, Subscriber};
use tracing_subscriber::layer::{Context, Layer, SubscriberExt as _};

use crate::fixture::{Abis, fingers};

/// Tells this test's service from others in the process.
const THREAD: &str = "held-search";

#[derive(Clone, Default)]
struct Gate {
    reached: Arc<Notify>,
    lock: Arc<Mutex<()>>,
}

impl<S: Subscriber> Layer<S> for Gate {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        if event.metadata().target() == "banyan_abis::api::matching"
            && thread::current().name() == Some(THREAD)
        {
            self.reached.notify_one();
            drop(self.lock.lock());
        }
    }
}

#[test]
fn enrolment_and_verification_do_not_wait_for_a_search() {
    let gate = Gate::default();
    tracing::subscriber::set_global_default(tracing_subscriber::registry().with(gate.clone()))
        .unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .thread_name(THREAD)
        .enable_all()
        .build()
        .unwrap();
    let mut abis = Abis::prepare();
    abis.config.workers = Some(1);
    runtime.block_on(abis.restart());
    runtime.block_on(abis.enrol(1)).unwrap();

    let closed = gate.lock.lock().unwrap();
    let mut search = Box::pin(abis.find(1));
    runtime.block_on(async {
        tokio::select! {
            result = &mut search => panic!("the search was not held: {result:?}"),
            () = gate.reached.notified() => {}
        }
        abis.enrol(2).await.unwrap();
        assert!(
            abis.client()
                .verify("g", "p2", &fingers(2, 2))
                .await
                .unwrap()
                .is_match()
        );
    });
    drop(closed);
    assert_eq!(runtime.block_on(search).unwrap(), ["p1"]);
    assert_eq!(runtime.block_on(abis.find(2)).unwrap(), ["p2"]);
}
