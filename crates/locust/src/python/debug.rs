//! Runs one user of a locustfile, and reports what it does. `debug.py` is the other end. Everything here blocks.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::Duration;

use akrida_actors::worker::log_notice;
use akrida_kind::debug::DebugEvent;
use akrida_scenario::data::row::Row;
use akrida_scenario::data::{Feeder, Per};
use bytes::BytesMut;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::controller::Controller;
use super::frames;
use crate::host::protocol::{Command, Event, Settings};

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
    Row::find(&feeder.table, number)
}

impl Controller {
    /// Runs one user of a class after `init`, until the process exits. With a run time the user behaves as in a run of
    /// that length; without one it runs each task once.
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
                (_, Ok(Event::Notice(notice))) => log_notice(notice.code(), &notice.text),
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
        // This fails only if the process has exited, which the next read detects.
        let _ = self.process.socket.write_all(&frame);
    }
}
