//! A TCP connection that fails when it stops making progress, however slow the line is.
//!
//! HTTP/2's keep-alive alone cannot tell a slow line from a dead one: its ping waits behind an
//! upload, and only received data counts as a sign of life. Here, a write that had to wait and then
//! succeeds counts too, because the other side must have acknowledged earlier bytes.

use std::io;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, BufWriter, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Instant, Sleep, sleep};

/// The keep-alive timeout for HTTP/2 on a [`Watched`] connection, which leaves the decision to it.
pub const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(3_600);

/// Unsent bytes that the kernel accepts. More would hide progress, and delay pings and small calls.
const UNSENT_BYTES_MAX: u32 = 32 << 10;
/// Room for the headers and the message of a usual request.
const GATHERED_BYTES_MAX: usize = 4 << 10;
/// A flush of fewer bytes may hold only headers. h2 flushes after each message of this size.
const HEADERS_BYTES_MAX: usize = 256;

/// Keeps unsent data out of the kernel's buffer. This does not limit the data in flight.
pub fn limit_unsent(stream: &TcpStream) {
    #[cfg(target_os = "linux")]
    let _unsupported = socket2::SockRef::from(stream).set_tcp_notsent_lowat(UNSENT_BYTES_MAX);
}

/// Makes the kernel close a connection whose other side has accepted no data for this long.
/// HTTP/2's keep-alive cannot, because it first tries to send a farewell.
pub fn limit_stall(stream: &TcpStream, stall_max: Duration) {
    #[cfg(target_os = "linux")]
    let _unsupported = socket2::SockRef::from(stream).set_tcp_user_timeout(Some(stall_max));
}

/// The other side's latest signs of life. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Progress(Arc<Mutex<Signs>>);

#[derive(Debug, Default)]
struct Signs {
    /// When part of an upload that the line was holding back last moved.
    moved: Option<Instant>,
    received: Option<Instant>,
}

impl Progress {
    /// Whether an upload has moved within this time.
    #[must_use]
    pub fn moved_within(&self, time: Duration) -> bool {
        self.signs().moved.is_some_and(|at| at.elapsed() < time)
    }

    /// Whether data has arrived, or an upload has moved, since this moment.
    #[must_use]
    pub fn alive_since(&self, moment: Instant) -> bool {
        let signs = self.signs();
        signs.moved.max(signs.received) >= Some(moment)
    }

    /// Whether any data has arrived.
    #[must_use]
    pub fn has_received(&self) -> bool {
        self.signs().received.is_some()
    }

    fn signs(&self) -> MutexGuard<'_, Signs> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Fails after `silence_max` without progress. The protocol above must ping when it is idle.
#[derive(Debug)]
pub struct Watched {
    /// Has no capacity unless the connection is [gathering](Self::gathering).
    stream: BufWriter<TcpStream>,
    has_yielded: bool,
    silence_max: Duration,
    progress: Progress,
    alive_at: Instant,
    is_blocked: bool,
    timer: Pin<Box<Sleep>>,
}

impl Watched {
    /// Watches a new connection.
    #[must_use]
    pub fn new(stream: TcpStream, silence_max: Duration, progress: Progress) -> Self {
        limit_unsent(&stream);
        Self {
            stream: BufWriter::with_capacity(0, stream),
            has_yielded: false,
            silence_max,
            progress,
            alive_at: Instant::now(),
            is_blocked: false,
            timer: Box::pin(sleep(silence_max)),
        }
    }

    /// Sends a request's headers and message in one write. hyper passes the message on from another
    /// task once the headers are written, so a small flush first lets other tasks run.
    #[must_use]
    pub fn gathering(mut self) -> Self {
        self.stream = BufWriter::with_capacity(GATHERED_BYTES_MAX, self.stream.into_inner());
        self
    }

    fn poll_silence<T>(&mut self, context: &mut Context<'_>) -> Poll<io::Result<T>> {
        while self.timer.as_mut().poll(context).is_ready() {
            let deadline = self.alive_at + self.silence_max;
            if deadline <= Instant::now() {
                let text = format!("the connection made no progress for {:?}", self.silence_max);
                return Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, text)));
            }
            self.timer.as_mut().reset(deadline);
        }
        Poll::Pending
    }

    fn written<T>(
        &mut self,
        context: &mut Context<'_>,
        result: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if result.is_ready() && !self.stream.buffer().is_empty() {
            // A write into the buffer is no sign of life.
            return result;
        }
        let was_blocked = std::mem::replace(&mut self.is_blocked, result.is_pending());
        if self.is_blocked {
            return self.poll_silence(context);
        }
        if was_blocked {
            self.alive_at = Instant::now();
            self.progress.signs().moved = Some(self.alive_at);
        }
        result
    }
}

impl AsyncRead for Watched {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let filled = buffer.filled().len();
        let result = Pin::new(&mut self.stream).poll_read(context, buffer);
        if result.is_pending() {
            return self.poll_silence(context);
        }
        self.alive_at = Instant::now();
        if buffer.filled().len() > filled {
            self.progress.signs().received = Some(self.alive_at);
        }
        result
    }
}

impl AsyncWrite for Watched {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.stream).poll_write(context, bytes);
        self.written(context, result)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.stream).poll_write_vectored(context, bytes);
        self.written(context, result)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let gathered = self.stream.buffer().len();
        if gathered == 0 {
            return Poll::Ready(Ok(()));
        }
        if gathered < HEADERS_BYTES_MAX && !std::mem::replace(&mut self.has_yielded, true) {
            return pin!(tokio::task::yield_now()).poll(context).map(Ok);
        }
        let result = Pin::new(&mut self.stream).poll_flush(context);
        self.has_yielded = result.is_pending();
        self.written(context, result)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.as_mut().poll_flush(context))?;
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpSocket;

    use super::*;

    const SILENCE: Duration = Duration::from_secs(2);

    async fn pair(progress: &Progress) -> (Watched, TcpStream) {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_recv_buffer_size(16 << 10).unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let listener = socket.listen(1).unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).await;
        let watched = Watched::new(stream.unwrap(), SILENCE, progress.clone());
        (watched, listener.accept().await.unwrap().0)
    }

    #[tokio::test]
    async fn a_slow_upload_outlasts_the_limit_and_a_stalled_one_fails() {
        let progress = Progress::default();
        let (mut watched, mut other) = pair(&progress).await;
        let began = Instant::now();
        let read_slowly = async {
            while began.elapsed() < 2 * SILENCE {
                other.read_exact(&mut [0; 16 << 10]).await.unwrap();
                sleep(Duration::from_millis(20)).await;
            }
        };
        let upload = vec![0; 64 << 20];
        let (sent, ()) = tokio::join!(watched.write_all(&upload), read_slowly);
        assert_eq!(sent.unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert!(began.elapsed() >= 2 * SILENCE);
        assert!(progress.moved_within(began.elapsed()) && !progress.moved_within(SILENCE / 2));
    }

    #[tokio::test]
    async fn a_small_flush_waits_one_turn_for_more() {
        let (watched, mut other) = pair(&Progress::default()).await;
        let mut watched = watched.gathering();
        watched.write_all(b"head").await.unwrap();
        let flush = pin!(watched.flush()).poll(&mut Context::from_waker(std::task::Waker::noop()));
        assert!(flush.is_pending());
        watched.write_all(b"body").await.unwrap();
        assert_eq!(watched.stream.buffer(), b"headbody");
        watched.flush().await.unwrap();
        assert_eq!(&other.read_u64().await.unwrap().to_be_bytes(), b"headbody");
    }

    #[tokio::test]
    async fn small_writes_into_the_buffer_are_no_sign_of_life() {
        let progress = Progress::default();
        let (mut watched, _silent) = pair(&progress).await;
        watched.write_all(b"ping").await.unwrap();
        let error = watched.read_u8().await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
        assert!(!progress.moved_within(Duration::MAX));
    }
}
