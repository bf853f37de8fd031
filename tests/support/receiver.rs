//! A server on loopback that records what is posted to it: an OTLP collector, or the receiver of webhooks.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use serde_json::Value;

/// A signing secret for webhooks.
pub const SIGNING_SECRET: &str = "whsec_YWtyaWRhLXRlc3Qta2V5LW9mLTI3LWJ5dGVz";

/// A request that was received.
#[derive(Clone, Debug)]
pub struct Post {
    /// Its path and query.
    pub path: String,
    /// Its headers, with names in lower case.
    pub headers: BTreeMap<String, String>,
    /// Its body.
    pub body: Vec<u8>,
}

/// The status for a path and the number of earlier requests to it; `None` hangs until the client leaves.
type Respond = fn(&str, usize) -> Option<u16>;

/// A running server. Every response points to `/redirected`.
#[derive(Debug)]
pub struct Receiver {
    /// Its base URL.
    pub url: String,
    posts: Arc<Mutex<Vec<Post>>>,
}

impl Post {
    /// Its body.
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).expect("JSON")
    }
}

impl Receiver {
    /// Starts on a free port.
    pub fn start(respond: Respond) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let posts = Arc::new(Mutex::new(Vec::new()));
        let shared = Arc::clone(&posts);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let posts = Arc::clone(&shared);
                std::thread::spawn(move || serve(&stream, &posts, respond));
            }
        });
        Self { url, posts }
    }

    /// The requests to a path so far, in their order.
    pub fn posts(&self, path: &str) -> Vec<Post> {
        self.posts.lock().expect("no panic").iter().filter(|post| post.path == path).cloned().collect()
    }
}

fn serve(mut stream: &TcpStream, posts: &Mutex<Vec<Post>>, respond: Respond) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<_> = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let Some(path) = head.first().and_then(|line| line.split(' ').nth(1)) else { return Ok(()) };
    let headers = head.iter().filter_map(|line| line.split_once(": "));
    let headers: BTreeMap<_, _> = headers.map(|(name, value)| (name.to_lowercase(), value.to_owned())).collect();
    let mut body = vec![0; headers.get("content-length").and_then(|length| length.parse().ok()).unwrap_or(0)];
    reader.read_exact(&mut body)?;
    let earlier = {
        let mut posts = posts.lock().expect("no panic");
        posts.push(Post { path: path.to_owned(), headers, body });
        posts.iter().filter(|post| post.path == path).count() - 1
    };
    match respond(path, earlier) {
        Some(status) => write!(stream, "HTTP/1.1 {status} X\r\nlocation: /redirected\r\ncontent-length: 0\r\n\r\n"),
        None => io::copy(&mut reader, &mut io::sink()).map(drop),
    }
}
