//! `banyan console`: opens the web console through a loopback proxy that acts as one principal.
//!
//! Anyone on this machine, and any page in the browser, can reach the port. So the proxy checks
//! `Host` and `Origin`, and uses the principal's credential only for the browser that opened the link.

mod copies;
pub(crate) mod link;
mod upstream;

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::net::TcpListener;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{Output, note, put};
use crate::shell::session::{Session, Usual};
use link::OneTimeLink;
use upstream::{Upstream, Visitor};

/// Browsers share cookies between ports, so the port completes the name.
const COOKIE_PREFIX: &str = "banyan-console-";

#[derive(Debug, Args)]
pub(crate) struct Console {
    /// Port to listen on at 127.0.0.1 [default: any free port]
    #[arg(long)]
    port: Option<u16>,
    /// End the session after this long without activity, from 10s to 12h
    #[arg(long, value_name = "DURATION", default_value = "15m", value_parser = idle_timeout)]
    idle_timeout: Duration,
}

fn idle_timeout(text: &str) -> Result<Duration, String> {
    match humantime::parse_duration(text).map_err(|error| error.to_string())? {
        time if (10..=12 * 3600).contains(&time.as_secs()) => Ok(time),
        _ => Err("must be from 10s to 12h".to_owned()),
    }
}

struct Proxy {
    host: String,
    /// The cookie's name, with `=`.
    cookie: String,
    link: Mutex<OneTimeLink>,
    /// Where every link leads, instead of the console.
    home: Option<String>,
    upstream: Upstream,
    output: Output,
}

/// One line for each link.
#[derive(Serialize, JsonSchema)]
pub(super) struct Link {
    url: String,
}

pub(crate) async fn run(global: &Global, arguments: &Console) -> Result<Exit, Failure> {
    let (listener, _) = listen(arguments.port.unwrap_or(0)).await?;
    serve(global, listener, arguments.idle_timeout, None).await
}

/// Listens on loopback.
pub(crate) async fn listen(port: u16) -> Result<(TcpListener, SocketAddr), Failure> {
    let failed = |error| {
        Failure::new(
            Exit::Unavailable,
            format!("cannot listen on port {port}: {error}"),
        )
    };
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))
        .await
        .map_err(failed)?;
    let address = listener.local_addr().map_err(failed)?;
    Ok((listener, address))
}

/// Prints the link and runs the proxy.
pub(crate) async fn serve(
    global: &Global,
    listener: TcpListener,
    idle_timeout: Duration,
    home: Option<String>,
) -> Result<Exit, Failure> {
    let upstream =
        Upstream::connect(Session::open(global, Usual::Nobody)?, global.deadline()).await?;
    let failed = |error: std::io::Error| Failure::because(Exit::Unavailable, &error);
    let address = listener.local_addr().map_err(failed)?;
    let proxy = Proxy {
        host: address.to_string(),
        cookie: format!("{COOKIE_PREFIX}{}=", address.port()),
        link: Mutex::new(OneTimeLink::new(idle_timeout)),
        home,
        upstream,
        output: global.output(),
    };
    proxy.print_new_link(&mut proxy.link());
    let router = Router::new().fallback(respond).with_state(Arc::new(proxy));
    axum::serve(listener, router).await.map_err(failed)?;
    Ok(Exit::Done)
}

async fn respond(State(proxy): State<Arc<Proxy>>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let text = |name: &str| {
        head.headers
            .get(name)
            .and_then(|it| str::from_utf8(it.as_bytes()).ok())
            .unwrap_or_default()
    };
    let is_read = matches!(head.method, Method::GET | Method::HEAD);
    if text("host") != proxy.host || !is_read && text("origin") != format!("http://{}", proxy.host)
    {
        return (
            StatusCode::FORBIDDEN,
            "The request comes from another site.\n",
        )
            .into_response();
    }
    let path = head.uri.path();
    if path == "/" {
        let session = head
            .uri
            .query()
            .filter(|_| head.method == Method::GET)
            .and_then(|key| proxy.link().open(key, Instant::now()));
        let resume = session.as_ref().and_then(|_| proxy.link().last_page.take());
        let resume = proxy.home.clone().or(resume);
        let cookie = session.map(|it| {
            [(
                header::SET_COOKIE,
                format!(
                    "{}{it}; Path=/console; HttpOnly; SameSite=Strict",
                    proxy.cookie
                ),
            )]
        });
        return (
            cookie,
            Redirect::to(resume.as_deref().unwrap_or("/console")),
        )
            .into_response();
    }
    let session = text("cookie")
        .split(';')
        .find_map(|pair| pair.trim().strip_prefix(&proxy.cookie));
    let remaining = {
        let (mut link, now) = (proxy.link(), Instant::now());
        if link.is_idle(now) {
            proxy.print_new_link(&mut link);
        }
        session.and_then(|it| link.admits(it, text("x-banyan-poll").is_empty(), now))
    };
    if !is_read && path == "/console/sign-out" {
        if remaining.is_some() {
            let mut link = proxy.link();
            link.last_page = None;
            proxy.print_new_link(&mut link);
        }
        let cookie = format!("{}; Path=/console; Max-Age=0", proxy.cookie);
        return (
            [(header::SET_COOKIE, cookie)],
            Redirect::to("/console/signed-out"),
        )
            .into_response();
    }
    if path == "/console/session" {
        let left = remaining.map(|it| it.as_millis().to_string());
        return (
            [(header::CACHE_CONTROL, "no-store")],
            left.ok_or(StatusCode::UNAUTHORIZED),
        )
            .into_response();
    }
    let visitor = match (remaining, session) {
        (Some(_), _) => Visitor::SignedIn,
        (None, Some(_)) => Visitor::Expired,
        (None, None) => Visitor::Unknown,
    };
    let response = Box::pin(proxy.upstream.relay(&head, visitor, body)).await;
    let media_type = response.headers().get(header::CONTENT_TYPE);
    if visitor == Visitor::SignedIn
        && is_read
        && path.starts_with("/console/")
        && text("accept").contains("text/html")
        && media_type.is_some_and(|it| it.as_bytes().starts_with(b"text/html"))
    {
        proxy.link().last_page = head.uri.path_and_query().map(ToString::to_string);
    }
    response
}

impl Proxy {
    fn link(&self) -> MutexGuard<'_, OneTimeLink> {
        self.link.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn print_new_link(&self, link: &mut OneTimeLink) {
        let url = format!("http://{}/?{}", self.host, link.reset());
        if self.output.json {
            self.output.json_line(&Link { url });
        } else {
            note("Open this link on this machine. It works once. Press Ctrl-C to stop.");
            put(&url);
        }
    }
}
