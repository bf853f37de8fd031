//! What differs between operating systems. Both modules have the same items.
//!
//! That of macOS uses nothing that Linux lacks, so the tests here run it on Linux, too.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(any(test, target_os = "macos"))]
#[cfg_attr(target_os = "linux", allow(dead_code, unreachable_pub, reason = "only tests use it"))]
mod macos;

#[cfg(target_os = "linux")]
pub use linux::*;
#[cfg(target_os = "macos")]
pub use macos::*;

#[cfg(not(any(target_os = "linux", target_os = "macos")))]
compile_error!("Akrida runs on Linux and macOS; on Windows, build it in WSL");

#[cfg(test)]
macro_rules! test_system {
    ($name:ident, $system:ident) => {
        mod $name {
            use std::os::unix::net::UnixStream;
            use std::process::{Command, Stdio};

            use nix::unistd::Pid;

            use super::$system as system;

            #[test]
            fn the_machine_has_more_memory_than_this_process() {
                assert!(system::read_total_bytes() > Some(system::read_own_resident_bytes()));
            }

            #[test]
            fn a_child_is_listed_and_measured_until_it_is_gone() {
                let mut child = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
                let (id, mut children) = (Pid::from_raw(child.id().cast_signed()), system::Children::default());
                let listed = children.list();
                assert!(listed.contains(&id) && !listed.contains(&Pid::parent()), "{listed:?}");
                assert!(system::read_process_time(id).is_some());
                child.wait().unwrap();
                assert!(!children.list().contains(&id));
                assert_eq!((system::read_process_time(id), system::read_resident_bytes(id)), (None, 0));
            }

            #[test]
            fn memory_is_in_bytes() {
                let filled = std::hint::black_box(vec![1_u8; 8 << 20]);
                assert!(system::read_own_resident_bytes() >= filled.len() as u64);
            }

            #[test]
            fn a_socket_has_an_address_until_it_is_closed() {
                let (listener, address) = system::LocalAddress::bind().unwrap();
                let bound = listener.local_addr().unwrap();
                assert_eq!(bound.as_pathname().is_some(), address.as_str().starts_with('/'));
                UnixStream::connect_addr(&bound).unwrap();
                drop((listener, address));
                assert!(!bound.as_pathname().is_some_and(std::path::Path::exists));
            }

            #[test]
            fn an_ignored_hangup_is_noticed() {
                if let Some(expected) = std::env::var_os("IS_HANGUP_IGNORED") {
                    return assert_eq!(system::is_hangup_ignored(), expected == "true");
                }
                let test = concat!("system::", stringify!($name), "::an_ignored_hangup_is_noticed");
                let mut ignoring = Command::new("sh");
                ignoring.args(["-c", r#"trap '' HUP; exec "$0" --exact "$1""#]);
                ignoring.arg(std::env::current_exe().unwrap()).arg(test);
                for (expected, said) in [("true", "1 passed"), ("false", "1 failed")] {
                    let output = ignoring.env("IS_HANGUP_IGNORED", expected).output().unwrap();
                    assert!(String::from_utf8_lossy(&output.stdout).contains(said), "{output:?}");
                }
            }
        }
    };
}

#[cfg(all(test, target_os = "linux"))]
test_system!(linux_tests, linux);
#[cfg(test)]
test_system!(macos_tests, macos);
