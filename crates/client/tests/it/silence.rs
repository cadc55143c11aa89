//! A call leaves an endpoint that has gone silent, and stays at one that is only slow.

use std::time::Duration;

use banyan_client::{Client, Options, SubmitOptions, Transport, new_key};
use banyan_wire::v1::Command;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::certificates::Authority;
use crate::node::{Node, Reply};
use crate::{context, context_of, options};

const HOUR: Duration = Duration::from_secs(3_600);

/// Passes one connection on to a node until `cut`, and then keeps it open.
async fn line(listener: TcpListener, to: String, mut cut: watch::Receiver<bool>) {
    let (mut near, _) = listener.accept().await.unwrap();
    let far = TcpStream::connect(to.trim_start_matches("https://")).await;
    let mut far = far.unwrap();
    tokio::select! {
        biased;
        _ = cut.wait_for(|it| *it) => {}
        _ = tokio::io::copy_bidirectional(&mut near, &mut far) => {}
    }
    std::future::pending().await
}

#[tokio::test]
async fn a_write_passes_a_silent_site_without_waiting_out_an_attempt() {
    for transport in [Transport::Streams, Transport::Unary] {
        let authority = Authority::new();
        let first = Node::start(&authority, "central-1", |_, _| Reply::Accept).await;
        let third = Node::start(&authority, "recovery-1", |_, _| Reply::Accept).await;
        let near = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let second = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = |it: &TcpListener| format!("https://{}", it.local_addr().unwrap());
        let endpoints = vec![
            (first.name.clone(), url(&near)),
            ("central-2".to_owned(), url(&second)),
            (third.name.clone(), third.url.clone()),
        ];
        let (cut, is_cut) = watch::channel(false);
        let mut lines = JoinSet::new();
        lines.spawn(line(near, first.url.clone(), is_cut));
        let options = Options {
            deadline: HOUR,
            try_timeout: HOUR,
            transport,
            ..options()
        };
        let client =
            Client::with_options(context_of(&authority, endpoints, None), options).unwrap();
        let write = async || client.submit(new_key(), Command::default()).await.unwrap();
        assert_eq!(write().await.stats.endpoint, "central-1");

        cut.send_replace(true);
        let stats = write().await.stats;
        assert_eq!((stats.endpoint.as_str(), stats.tries), ("recovery-1", 2));

        let first = SubmitOptions {
            first: Some("central-1".to_owned()),
            ..Default::default()
        };
        let written = client.submit_with(new_key(), Command::default(), &first);
        assert_eq!(written.await.unwrap().stats.endpoint, "recovery-1");
    }
}

#[tokio::test]
async fn a_write_stays_at_a_node_that_is_only_slow() {
    let authority = Authority::new();
    let slow = Node::start(&authority, "central-1", |_, _| Reply::Silence).await;
    let other = Node::start(&authority, "recovery-1", |_, _| Reply::Accept).await;
    let context = context(&authority, &[&slow, &other], None);
    let client = Client::connect(context).unwrap();
    let options = SubmitOptions {
        deadline: Some(Options::default().connect_timeout),
        ..Default::default()
    };
    let written = client.submit_with(new_key(), Command::default(), &options);
    assert!(written.await.is_err());
    assert!(other.seen().is_empty());
}
