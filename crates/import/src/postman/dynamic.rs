//! Postman's dynamic variables, such as `{{$guid}}`: each use gives a new value of some kind.

use super::variables::ValueType;

/// The expression that gives such a value. Names and places come from short lists.
pub(super) fn expression(name: &str) -> Option<(&'static str, ValueType)> {
    let integer = match name.strip_prefix('$')? {
        "timestamp" => "(now() // 1000)",
        "randomInt" => "random_int(0, 1000)",
        "randomBankAccount" => "random_int(10000000, 99999999)",
        name => return text(name).map(|code| (code, ValueType::Text)),
    };
    Some((integer, ValueType::Integer))
}

fn text(name: &str) -> Option<&'static str> {
    Some(match name {
        "guid" | "randomUUID" => "uuid()",
        "isoTimestamp" => "(now() | date('%FT%T%.3fZ'))",
        "randomDatePast" => "((now() - random_int(1, 31536000000)) | date('%a %b %d %Y %T GMT+0000'))",
        "randomDateRecent" => "((now() - random_int(1, 86400000)) | date('%a %b %d %Y %T GMT+0000'))",
        "randomDateFuture" => "((now() + random_int(1, 31536000000)) | date('%a %b %d %Y %T GMT+0000'))",
        "randomBoolean" => "random_choice(['true', 'false'])",
        "randomAlphaNumeric" => "(random_string(1) | lower)",
        "randomPassword" => "random_string(15)",
        "randomUserName" => "('u' ~ random_string(9))",
        "randomEmail" | "randomExampleEmail" => "(random_string(10) ~ '@example.com')",
        "randomDomainName" => "((random_string(10) | lower) ~ '.example')",
        "randomUrl" | "randomImageUrl" => "('https://' ~ (random_string(10) | lower) ~ '.example')",
        "randomIP" => "('192.0.2.' ~ random_int(1, 254))",
        "randomPhoneNumber" => "(random_int(200, 999) ~ '-555-' ~ random_int(1000, 9999))",
        "randomPrice" => "(random_int(1, 999) ~ '.' ~ random_int(10, 99))",
        "randomFirstName" => "random_choice(['Ada', 'Ben', 'Cleo', 'Dan', 'Eva', 'Finn'])",
        "randomLastName" => "random_choice(['Adler', 'Brook', 'Costa', 'Diaz', 'Evans', 'Frost'])",
        "randomFullName" => "(random_choice(['Ada ', 'Ben ', 'Cleo ']) ~ random_choice(['Adler', 'Brook', 'Costa']))",
        "randomCity" => "random_choice(['Lima', 'Oslo', 'Perth', 'Quebec'])",
        "randomCountry" => "random_choice(['Canada', 'India', 'Kenya', 'Peru'])",
        "randomCountryCode" => "random_choice(['CA', 'IN', 'KE', 'PE'])",
        "randomCurrencyCode" => "random_choice(['EUR', 'INR', 'JPY', 'USD'])",
        "randomStreetAddress" => "(random_int(1, 9999) ~ ' Mill Road')",
        "randomColor" => "random_choice(['blue', 'green', 'red', 'yellow'])",
        "randomWord" | "randomNoun" | "randomLoremWord" | "randomProduct" => "(random_string(8) | lower)",
        "randomWords" | "randomLoremWords" | "randomProductName" | "randomCompanyName" | "randomJobTitle" => {
            "(random_string(6) ~ ' ' ~ random_string(8))"
        }
        "randomLoremSentence" | "randomLoremParagraph" | "randomLoremText" | "randomPhrase" => {
            "(random_string(6) ~ ' ' ~ random_string(8) ~ ' ' ~ random_string(5) ~ '.')"
        }
        _ => return None,
    })
}
