//! Takes the token from a command, and renews it for as long as the process runs. A pipeline's token often expires
//! before its test ends.

use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use akrida_api::masters::Authorization;
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde_json::Value;

use crate::limits::{TOKEN_COMMAND_PATIENCE, TOKEN_RENEWAL_MAX, TOKEN_RENEWAL_MIN};

/// Authenticates with what a shell command prints.
///
/// # Errors
/// When it gives no token, without its output.
pub fn authorize_by_command(command: String) -> Result<Authorization, String> {
    let mut token = run_with_retries(&command)?;
    let authorization = Authorization::of_token(&token)?;
    let shared = authorization.clone();
    let renew = move || {
        loop {
            thread::sleep(find_renewal_delay(&token, SystemTime::now()));
            match run(&command).map_err(String::from).and_then(|new| shared.replace_token(&new).map(|()| new)) {
                Ok(new) => token = new,
                Err(error) => tracing::warn!("cannot renew the token: {error}"),
            }
        }
    };
    thread::Builder::new().name("token".to_owned()).spawn(renew).map_err(|error| error.to_string())?;
    Ok(authorization)
}

/// Why a command has given no token.
enum Failed {
    /// As when the issuer is down.
    Transient(String),
    Permanent(String),
}

impl From<Failed> for String {
    fn from((Failed::Transient(reason) | Failed::Permanent(reason)): Failed) -> Self {
        reason
    }
}

fn run_with_retries(command: &str) -> Result<String, Failed> {
    let deadline = Instant::now() + TOKEN_COMMAND_PATIENCE;
    loop {
        match run(command) {
            Err(Failed::Transient(_)) if Instant::now() < deadline => thread::sleep(TOKEN_RENEWAL_MIN),
            outcome => return outcome,
        }
    }
}

fn run(command: &str) -> Result<String, Failed> {
    let output = Command::new("/bin/sh").args(["-c", command]).stdin(Stdio::null()).stderr(Stdio::inherit()).output();
    let output = output.map_err(|error| Failed::Permanent(format!("cannot run the command: {error}")))?;
    let token = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    let failure = format!("the command has failed ({})", output.status);
    match output.status.code() {
        // The shell cannot find or run it, or a signal has ended it.
        Some(126 | 127) | None => Err(Failed::Permanent(failure)),
        Some(1..) => Err(Failed::Transient(failure)),
        // `jq -r` prints this for a missing field.
        _ if token.is_empty() || token == "null" => {
            Err(Failed::Transient("the command has printed no token".to_owned()))
        }
        _ if token.starts_with('{') || token.contains('\n') => Err(Failed::Permanent(
            "the command must print the token alone, and has printed JSON or several lines".to_owned(),
        )),
        _ => Ok(token),
    }
}

/// Half of what is left of a JWT's time.
fn find_renewal_delay(token: &str, now: SystemTime) -> Duration {
    let payload = token.split('.').nth(1).and_then(|payload| BASE64_URL_SAFE_NO_PAD.decode(payload).ok());
    let expiry_s = payload.and_then(|payload| serde_json::from_slice::<Value>(&payload).ok()?["exp"].as_u64());
    let since_epoch = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let left = expiry_s.map_or(Duration::MAX, |expiry_s| Duration::from_secs(expiry_s).saturating_sub(since_epoch));
    (left / 2).clamp(TOKEN_RENEWAL_MIN, TOKEN_RENEWAL_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_renewed_well_before_it_expires() {
        let jwt = |expiry_s: u64| format!("e30.{}.x", BASE64_URL_SAFE_NO_PAD.encode(format!("{{\"exp\":{expiry_s}}}")));
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000);
        let delays =
            [jwt(1_040), jwt(900), jwt(u64::MAX), "akrida_x".to_owned()].map(|token| find_renewal_delay(&token, now));
        assert_eq!(delays, [Duration::from_secs(20), TOKEN_RENEWAL_MIN, TOKEN_RENEWAL_MAX, TOKEN_RENEWAL_MAX]);
    }
}
