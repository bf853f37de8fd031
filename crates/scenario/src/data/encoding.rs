//! The encoding of a data file: Unicode, the one that the scenario names, or Windows-1252 where that is evident.

use std::borrow::Cow;

use akrida_model::limits::DATA_BYTES_MAX;
use akrida_text::text_file::{self, EncodingError};
use encoding_rs::{DecoderResult, Encoding, WINDOWS_1252};

use super::error::{DataError, DataPosition, DataProblem};

/// How `.xlsx` and `.ods`, and `.xls` begin.
const WORKBOOK_SIGNATURES: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];

/// Decodes a file. A byte order mark wins over `encoding`.
///
/// # Errors
/// When the file is too large, or is not text in a known encoding.
pub fn decode<'b>(file: &str, bytes: &'b [u8], encoding: Option<&'static Encoding>) -> Result<Cow<'b, str>, DataError> {
    if bytes.len() > DATA_BYTES_MAX {
        return Err(DataError::new(file, None, DataProblem::TooLarge(bytes.len())));
    }
    if WORKBOOK_SIGNATURES.iter().any(|signature| bytes.starts_with(signature)) {
        return Err(DataError::new(file, None, DataProblem::Workbook));
    }
    let failed = |error: EncodingError, problem| {
        DataError::new(file, Some(DataPosition { line: error.line as u64, column: error.column as u64 }), problem)
    };
    let has_mark = Encoding::for_bom(bytes).is_some();
    if let Some(encoding) = encoding.filter(|_| !has_mark) {
        return decode_as(bytes, encoding).map_err(|error| failed(error, DataProblem::InvalidText(error)));
    }
    text_file::decode(bytes).or_else(|error| match has_mark || error.encoding != "UTF-8" {
        true => Err(failed(error, DataProblem::InvalidText(error))),
        false => decode_western(bytes).ok_or_else(|| failed(error, DataProblem::UnknownEncoding)),
    })
}

fn decode_as(bytes: &[u8], encoding: &'static Encoding) -> Result<Cow<'static, str>, EncodingError> {
    let mut decoder = encoding.new_decoder_without_bom_handling();
    let mut text = String::with_capacity(decoder.max_utf8_buffer_length(bytes.len()).unwrap_or_default());
    match decoder.decode_to_string_without_replacement(bytes, &mut text, true) {
        (DecoderResult::InputEmpty, _) => Ok(Cow::Owned(text)),
        _ => Err(EncodingError::after(&text, encoding.name())),
    }
}

/// Any bytes are valid Windows-1252, so the result must also read like a Western European language. A file with UTF-8
/// sequences in it is damaged UTF-8.
fn decode_western(bytes: &[u8]) -> Option<Cow<'_, str>> {
    if bytes.utf8_chunks().any(|chunk| !chunk.valid().is_ascii()) {
        return None;
    }
    let text = WINDOWS_1252.decode_without_bom_handling(bytes).0;
    let is_boundary =
        |sign: char| sign.is_ascii() && !sign.is_ascii_alphabetic() || "\u{a0}‘’´“”„«»–—…·".contains(sign);
    let is_western = text.split(is_boundary).all(|word| word.is_ascii() || is_western_word(word));
    is_western.then_some(text)
}

/// Other scripts come out as runs of accented letters, and other Latin code pages as symbols or capitals within words.
fn is_western_word(word: &str) -> bool {
    let word = word.trim_start_matches(['¿', '¡', '°', '€']).trim_end_matches(['®', '™', '©', '°', '²', '€', 'º', 'ª']);
    if word.chars().count() <= 1 || ["m³", "cm³"].contains(&word) {
        return !word.contains(char::is_control);
    }
    let is_accented = |letter: char| !letter.is_ascii();
    let has_inner_capital =
        word.chars().zip(word.chars().skip(1)).any(|(a, b)| a.is_lowercase() && b.is_uppercase() && is_accented(b));
    word.chars().all(|letter| letter.is_alphabetic() && !"ƒˆ".contains(letter))
        && !word.chars().all(is_accented)
        && word.split(|letter| !is_accented(letter)).all(|run| run.chars().count() <= 3)
        && !has_inner_capital
}

#[cfg(test)]
mod tests {
    use encoding_rs::{EUC_KR, GBK, MACINTOSH, SHIFT_JIS, UTF_8, WINDOWS_1250, WINDOWS_1251};

    use super::*;

    #[test]
    fn western_text_in_windows_1252_needs_no_key() {
        let text = "name;note\nZoë Müller;Größe à 5 €, £3, 20°C, 8 µm, 4 m²\nJOÃO;“d’été” – ¿Qué? Tromsø®\n";
        assert_eq!(decode("f", &WINDOWS_1252.encode(text).0, None).as_deref(), Ok(text));
    }

    #[test]
    fn other_encodings_are_never_read_as_windows_1252() {
        for (encoding, name) in [
            (WINDOWS_1251, "Ян"),
            (WINDOWS_1250, "Michał"),
            (SHIFT_JIS, "タナカ"),
            (GBK, "王芳"),
            (EUC_KR, "김민수"),
            (MACINTOSH, "José"),
        ] {
            let text = format!("name\n{name}\n");
            let bytes = encoding.encode(&text).0;
            let error = decode("f", &bytes, None).expect_err(name).to_string();
            assert!(error.starts_with("f:2:") && error.contains("set `encoding`"), "{error}");
            assert_eq!(decode("f", &bytes, Some(encoding)).as_deref(), Ok(&*text));
        }
    }

    #[test]
    fn damaged_text_and_workbooks_are_errors() {
        for (bytes, encoding, start) in [
            (&b"a\nK\xc3\xb6ln\nK\xf6ln"[..], None, "f:3:2: not valid UTF-8"),
            (b"\xef\xbb\xbfa\nK\xf6ln", None, "f:2:2: not valid UTF-8; save the file as UTF-8"),
            (b"a\nK\xf6ln", Some(UTF_8), "f:2:2: not valid UTF-8; save the file as UTF-8"),
            (b"PK\x03\x04\x14\0", None, "f: this is a workbook or an archive"),
        ] {
            let error = decode("f", bytes, encoding).expect_err(start).to_string();
            assert!(error.starts_with(start), "{error}");
        }
    }
}
