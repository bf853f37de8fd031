//! Bounds of people, sessions, API tokens and passwords.

use std::time::Duration;

/// Length of the name of a person or API token.
pub const USER_NAME_CHARS_MAX: usize = 100;

/// People that a configuration lets in.
pub const WEB_USERS_MAX: usize = 1_000;

/// People who are signed in at once.
pub const SESSIONS_MAX: usize = 1_000;

/// Of them, sessions of one person: one more ends the one that was not used for longest.
pub const SESSIONS_OF_ONE_MAX: usize = 100;

/// How long somebody who does nothing stays signed in.
pub const SESSION_IDLE_MAX: Duration = Duration::from_secs(12 * 3_600);

/// How long somebody stays signed in at most.
pub const SESSION_AGE_MAX: Duration = Duration::from_secs(7 * 24 * 3_600);

/// How often the log takes note that a session is used.
pub const SESSION_NOTED_EVERY: Duration = Duration::from_secs(5 * 60);

/// API tokens at once.
pub const API_TOKENS_MAX: usize = 200;

/// Actions and logins that masters remember.
pub const AUDIT_KEPT_MAX: usize = 1_000;

/// Logins that were refused and that masters remember.
pub const AUDIT_NOT_LET_IN_MAX: usize = 200;

/// Passwords that one master checks at once: each check takes 46 MiB.
pub const PASSWORD_CHECKS_AT_ONCE_MAX: usize = 2;

/// How long a password that was right need not be checked in full again, for programs that send it with each request.
pub const PASSWORD_REMEMBERED: Duration = Duration::from_secs(5 * 60);

/// How often a password may be wrong from one address before the next attempt has to wait.
pub const WRONG_PASSWORDS_OF_ADDRESS_MAX: u32 = 10;

/// How often that of one account may be wrong from all addresses that it was not signed in to from.
pub const WRONG_PASSWORDS_OF_ACCOUNT_MAX: u32 = 50;

/// How often one of these attempts is forgiven.
pub const WRONG_PASSWORD_FORGIVEN_EVERY: Duration = Duration::from_secs(10);

/// Addresses and accounts whose attempts one master counts.
pub const WRONG_PASSWORDS_COUNTED_MAX: usize = 10_000;
