//! The text that a run on one machine begins with: where its web UI is, and who may use it.

use akrida_config::master::WebConfig;
use akrida_config::network::is_every_address;
use akrida_kind::options::StartMode;

/// Lines for the terminal of the operator who started the program, whose web UI has this port.
pub(crate) fn welcome(web: &WebConfig, port: u16, mode: StartMode) -> String {
    let url = find_url(web, port);
    let has_pages = cfg!(feature = "ui") || web.build_path.is_some();
    let invitation = match mode {
        _ if !has_pages => format!("This build has no web UI; its HTTP API is at {url}"),
        StartMode::WebUi => format!("Open {url} in a browser to start a run"),
        StartMode::Headless | StartMode::Autostart { .. } => format!("Open {url} in a browser to watch the run"),
    };
    let warning = if is_every_address(&web.host) && web.list_accounts().is_empty() {
        "Others on the network can do so, too; --web-host 127.0.0.1 prevents that, and --web-auth asks for a password.\n"
    } else {
        ""
    };
    format!("{invitation}. Ctrl-C exits.\n{warning}")
}

/// An address that a browser on this machine takes.
pub(crate) fn find_url(web: &WebConfig, port: u16) -> String {
    if let Some(name) = &web.display_name {
        return name.clone();
    }
    let scheme = if web.tls.is_some() { "https" } else { "http" };
    let host = match web.host.as_str() {
        host if is_every_address(host) => "localhost".to_owned(),
        address if address.contains(':') => format!("[{address}]"),
        host => host.to_owned(),
    };
    format!("{scheme}://{host}:{port}{}/", web.base_path)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn web(host: &str, base_path: &str) -> WebConfig {
        WebConfig {
            host: host.to_owned(),
            port: 0,
            display_name: None,
            base_path: base_path.to_owned(),
            class_picker: false,
            build_path: Some("pages".into()),
            users: Vec::new(),
            oidc: akrida_config::oidc::OidcConfig::default(),
            trusted_proxies: Vec::new(),
            tls: None,
        }
    }

    #[test]
    fn the_address_is_one_that_a_browser_takes() {
        for (host, base_path, url) in [
            ("0.0.0.0", "", "http://localhost:8089/"),
            ("127.0.0.1", "/locust", "http://127.0.0.1:8089/locust/"),
            ("::1", "", "http://[::1]:8089/"),
        ] {
            let text = welcome(&web(host, base_path), 8_089, StartMode::WebUi);
            assert!(text.contains(&format!("Open {url} in a browser to start a run")), "{text}");
            assert_eq!(text.contains("--web-auth"), host == "0.0.0.0", "{text}");
        }
        let named = WebConfig { display_name: Some("https://load.test/x".to_owned()), ..web("127.0.0.1", "") };
        let text = welcome(&named, 8_089, StartMode::WebUi);
        assert!(text.contains("Open https://load.test/x in a browser to start a run"), "{text}");
    }
}
