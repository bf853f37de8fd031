//! Reads files of a bounded size.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The content of a file.
///
/// # Errors
/// If it cannot be read, or is larger than `bytes_max`.
pub fn read_up_to(path: &Path, bytes_max: usize) -> io::Result<Vec<u8>> {
    let too_large = || io::Error::new(io::ErrorKind::FileTooLarge, format!("too large; allowed: {bytes_max} bytes"));
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    if length > bytes_max as u64 {
        return Err(too_large());
    }
    let mut bytes = Vec::with_capacity(length as usize);
    // A device or a pipe has no length, and must not fill the memory either.
    file.take(bytes_max as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > bytes_max { Err(too_large()) } else { Ok(bytes) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_more_is_read_than_allowed() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(file.path(), "12345").expect("written");
        assert_eq!(read_up_to(file.path(), 5).expect("not too large"), b"12345");
        for path in [file.path(), Path::new("/dev/zero")] {
            let refused = read_up_to(path, 4).expect_err("too large");
            assert_eq!(refused.to_string(), "too large; allowed: 4 bytes", "{}", path.display());
        }
    }
}
