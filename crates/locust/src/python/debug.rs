//! Runs one user of a locustfile, and reports what it does. `debug.py` is the other end. Everything here blocks.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::Duration;

use akrida_scenario::data::row::Row;
use akrida_scenario::data::{Feeder, Per};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::BytesMut;
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::json;

use super::controller::Controller;
use super::frames;
use crate::host::protocol::{Command, Event, Settings};

/// Something that the user does.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DebugEvent {
    /// `on_start`, a task or `on_stop` begins.
    Begin(String),
    /// A request of an HTTP client is over; one for each hop of a redirected one.
    Exchange(Box<Exchange>),
    /// Another client has reported a request of this type and name.
    Call(String),
    /// The outcome of a request.
    Sample {
        /// Its response time, if it has one.
        latency_us: Option<u64>,
        /// Why it failed, if it did.
        failure: Option<String>,
    },
    /// The user pauses.
    WaitUs(u64),
    /// The code writes to standard output.
    Print(#[serde(deserialize_with = "from_base64")] Vec<u8>),
    /// The code has failed.
    Exception(String),
    /// The code has raised `StopUser`.
    StopUser,
    /// The code has interrupted its task set.
    Interrupt,
}

/// A request, and what came of it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Exchange {
    /// What was sent.
    pub request: Request,
    /// What was received.
    pub outcome: Outcome,
    /// How long it took.
    pub times: Times,
}

/// An HTTP request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Request {
    /// Its URL, without credentials.
    pub url: String,
    /// Request line and headers.
    pub head: String,
    /// `None` without a body, and for one that is streamed.
    pub body: Option<Body>,
}

/// What came of a request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// A response.
    Response {
        /// Its status code.
        status: u16,
        /// Its headers.
        headers: Vec<(String, String)>,
        /// `None` unless the client has read it.
        body: Option<Body>,
    },
    /// Why there is no response.
    Error(String),
}

/// The body of a request or a response.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Body {
    /// Its first bytes.
    #[serde(deserialize_with = "from_base64")]
    pub start: Vec<u8>,
    /// Whether it has more.
    pub is_truncated: bool,
}

/// The phases of an exchange, as far as they were measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct Times {
    /// To connect.
    pub connect_us: Option<u64>,
    /// For the TLS handshake.
    pub tls_us: Option<u64>,
    /// To the first byte.
    pub first_byte_us: Option<u64>,
    /// In total.
    pub total_us: Option<u64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Frame {
    Debug(DebugEvent),
    /// The user wants the next row of this feeder.
    Draw(String),
}

/// The row for a feeder's draw of this number: the rows in order, and the first again after the last.
fn row_of(feeder: &Feeder, draw: u64) -> Option<Row> {
    let number = if feeder.per == Per::User { 0 } else { draw.checked_rem(feeder.table.rows())? };
    Row::of(&feeder.table, number)
}

fn from_base64<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
    BASE64_STANDARD.decode(String::deserialize(deserializer)?).map_err(de::Error::custom)
}

impl Controller {
    /// Runs one user of a class after `init`, until the process exits. With a run time the user lives as in a run of that
    /// length; without one it runs each task once.
    pub fn debug(
        mut self,
        settings: Settings,
        class: &str,
        feeders: &[Feeder],
        run_time: Option<Duration>,
        mut show: impl FnMut(DebugEvent),
    ) {
        self.send_command(&Command::Begin { settings, is_open: false });
        self.send_command(&json!({"debug": {"class": class, "run_time_s": run_time.map(|time| time.as_secs_f64())}}));
        self.send_command(&Command::Start);
        let (mut is_over, mut draws) = (false, BTreeMap::new());
        while let Ok(Some((address, body))) = frames::read(&mut self.process.socket, &mut self.unread) {
            if address != frames::CONTROL {
                continue;
            }
            match (serde_json::from_slice(&body), serde_json::from_slice(&body)) {
                (Ok(Frame::Debug(event)), _) => show(event),
                (Ok(Frame::Draw(name)), _) => {
                    let feeder = feeders.iter().find(|feeder| *feeder.name == *name);
                    let draw: u64 = *draws.entry(name).and_modify(|draw| *draw += 1).or_insert(0_u64);
                    let row = feeder.and_then(|feeder| row_of(feeder, draw)).map(Row::into_value);
                    self.send_command(&json!({"row": row}));
                }
                (_, Ok(Event::Warning(text))) => tracing::warn!("{text}"),
                (_, Ok(Event::Stop(_))) => self.send_command(&Command::Stop),
                (_, Ok(Event::Stopped)) if !is_over => {
                    is_over = true;
                    self.send_command(&Command::Quit);
                }
                (_, Ok(Event::Exit(code))) => {
                    is_over = true;
                    if let Some(code @ 1..) = code {
                        show(DebugEvent::Exception(format!("the locustfile exits with code {code}")));
                    }
                    // Its last lines are logged by then.
                    let _ = self.exited.blocking_recv();
                    break;
                }
                (_, Ok(_)) => {}
                (Err(error), Err(_)) => show(DebugEvent::Exception(format!("invalid message from Python: {error}"))),
            }
        }
        if !is_over {
            show(DebugEvent::Exception("the Python process exited unexpectedly".to_owned()));
        }
    }

    fn send_command(&mut self, command: &impl Serialize) {
        let mut frame = BytesMut::new();
        frames::put_control(&mut frame, command);
        // This fails only if the process has exited, which the next read tells.
        let _ = self.process.socket.write_all(&frame);
    }
}
