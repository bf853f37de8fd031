//! The editor of scenarios, which is in a shadow root.

use serde_json::Value;

use crate::support::browser::Browser;

/// What the editor consists of; `undefined` until it is loaded.
pub(super) const EDITOR: &str = "document.querySelector('.editor')?.shadowRoot";

/// Pastes a text in place of the editor's.
pub(super) fn write_scenario(browser: &Browser, text: &str) {
    browser.await_that(&format!("{EDITOR}?.querySelector('.cm-content') != null"));
    browser.run(&format!(
        "const content = {EDITOR}.querySelector('.cm-content');
         content.focus();
         content.dispatchEvent(new KeyboardEvent('keydown', {{ key: 'a', ctrlKey: true, bubbles: true }}));
         const clipboardData = new DataTransfer();
         clipboardData.setData('text/plain', {});
         content.dispatchEvent(new ClipboardEvent('paste', {{ clipboardData, bubbles: true }}));",
        Value::from(text)
    ));
}

/// Waits until the editor shows a text with this word.
pub(super) fn await_scenario(browser: &Browser, word: &str) {
    browser.await_that(&format!("{EDITOR}?.querySelector('.cm-content')?.textContent.includes({word:?}) === true"));
}
