//! An established TLS connection that ends when the other side's certificate is revoked.

use std::{
    fmt, io,
    pin::Pin,
    task::{Context, Poll},
};

use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::TcpStream,
};
use tokio_rustls::server::TlsStream;
use tonic::transport::server::Connected;

/// An open connection. `I` is what is known of it, for every request on it; `P` its place, which it keeps until it is closed.
pub struct Accepted<I, P, S = TlsStream<TcpStream>> {
    stream: S,
    /// `None` once it has resolved.
    revoked: Option<Pin<Box<dyn Future<Output = ()> + Send + Sync>>>,
    info: I,
    place: P,
}

impl<I: fmt::Debug, P, S> fmt::Debug for Accepted<I, P, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Accepted").field(&self.info).finish()
    }
}

impl<I, P, S> Accepted<I, P, S> {
    /// A connection whose handshake is done.
    pub fn new(stream: S, info: I, place: P) -> Self {
        Self {
            stream,
            revoked: Some(Box::pin(std::future::pending())),
            info,
            place,
        }
    }

    /// What is known of it.
    #[must_use]
    pub fn info(&self) -> I
    where
        I: Clone,
    {
        self.info.clone()
    }

    /// What it holds until it is closed.
    #[must_use]
    pub const fn place(&self) -> &P {
        &self.place
    }

    /// Makes reads and writes fail once `revoked` resolves, including those already waiting.
    #[must_use]
    pub fn until(mut self, revoked: impl Future<Output = ()> + Send + Sync + 'static) -> Self {
        self.revoked = Some(Box::pin(revoked));
        self
    }

    fn check(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        if let Some(revoked) = &mut self.revoked {
            if revoked.as_mut().poll(context).is_pending() {
                return Ok(());
            }
            self.revoked = None;
            tracing::warn!("closing a connection whose certificate is no longer trusted");
        }
        Err(io::ErrorKind::ConnectionAborted.into())
    }
}

impl<I: Clone + Send + Sync + 'static, P> Connected for Accepted<I, P> {
    type ConnectInfo = I;

    fn connect_info(&self) -> I {
        self.info()
    }
}

impl<I: Unpin, P: Unpin, S: AsyncRead + Unpin> AsyncRead for Accepted<I, P, S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.check(context)?;
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<I: Unpin, P: Unpin, S: AsyncWrite + Unpin> AsyncWrite for Accepted<I, P, S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.check(context)?;
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.check(context)?;
        Pin::new(&mut self.stream).poll_write_vectored(context, bytes)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}
