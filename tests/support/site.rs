//! A server on loopback that records requests byte for byte, and answers as a test specifies.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

/// A request as it arrived.
#[derive(Clone, Debug)]
pub struct Arrival {
    /// Its method, path and query.
    pub line: String,
    /// Its header lines.
    pub headers: Vec<String>,
    /// Its body.
    pub body: Vec<u8>,
}

/// A running server.
#[derive(Debug)]
pub struct Site {
    /// Its base URL.
    pub url: String,
    arrivals: Arc<Mutex<Vec<Arrival>>>,
}

impl Arrival {
    /// The values of a header.
    pub fn values(&self, name: &str) -> Vec<&str> {
        let headers = self.headers.iter().filter_map(|line| line.split_once(':'));
        headers.filter(|(own, _)| own.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim()).collect()
    }

    /// Its method, path and query, and its body as text.
    pub fn summary(&self) -> String {
        format!("{} {}", self.line, String::from_utf8_lossy(&self.body)).trim_end().to_owned()
    }
}

/// A response. Each of the `headers` ends with a line break.
pub fn response(status: u16, headers: &str, body: impl AsRef<[u8]>) -> Vec<u8> {
    let body = body.as_ref();
    [format!("HTTP/1.1 {status} X\r\n{headers}Content-Length: {}\r\n\r\n", body.len()).as_bytes(), body].concat()
}

/// A page of HTML with status 200.
pub fn page(html: &str) -> Vec<u8> {
    response(200, "Content-Type: text/html; charset=utf-8\r\n", html)
}

impl Site {
    /// Starts on a free port.
    pub fn start(respond: impl Fn(&Arrival) -> Vec<u8> + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let (arrivals, respond) = (Arc::new(Mutex::new(Vec::new())), Arc::new(respond));
        let shared = Arc::clone(&arrivals);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (arrivals, respond) = (Arc::clone(&shared), Arc::clone(&respond));
                std::thread::spawn(move || serve(&stream, &arrivals, &*respond));
            }
        });
        Self { url, arrivals }
    }

    /// The requests since the last call, in their order.
    pub fn take(&self) -> Vec<Arrival> {
        std::mem::take(&mut self.arrivals.lock().expect("no panic"))
    }
}

/// An empty response closes the connection.
fn serve(
    mut stream: &TcpStream,
    arrivals: &Mutex<Vec<Arrival>>,
    respond: &dyn Fn(&Arrival) -> Vec<u8>,
) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    loop {
        let mut head = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let Some(line) = head.next() else { return Ok(()) };
        let line = line.trim_end_matches(" HTTP/1.1").to_owned();
        let mut arrival = Arrival { line, headers: head.collect(), body: Vec::new() };
        let length = arrival.values("content-length").first().and_then(|length| length.parse().ok());
        arrival.body = vec![0; length.unwrap_or(0)];
        reader.read_exact(&mut arrival.body)?;
        let response = respond(&arrival);
        arrivals.lock().expect("no panic").push(arrival);
        if response.is_empty() {
            return Ok(());
        }
        stream.write_all(&response)?;
    }
}
