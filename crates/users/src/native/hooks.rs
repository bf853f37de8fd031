//! Setup, refresh and teardown that are code of the program, and the values that they share with users.

use akrida_model::hooks::Hook;
use futures_util::future::LocalBoxFuture;
use minijinja::Value;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::UserContext;
use super::error::{TaskError, TaskResult};

/// The code of a hook.
pub(crate) trait HookCode: Send + Sync {
    fn call<'a>(&'a self, context: &'a mut UserContext) -> LocalBoxFuture<'a, TaskResult>;
}

impl<F: AsyncFn(&mut UserContext) -> TaskResult + Send + Sync + 'static> HookCode for F {
    fn call<'a>(&'a self, context: &'a mut UserContext) -> LocalBoxFuture<'a, TaskResult> {
        Box::pin(self(context))
    }
}

impl UserContext {
    /// The current value that the setup or a refresh has shared under this name.
    ///
    /// # Errors
    /// When there is none, or it has another type.
    pub fn setup_value<T: DeserializeOwned>(&self, name: &str) -> TaskResult<T> {
        let value = self.context.setup_values.as_ref().and_then(|values| values.get(name));
        let value = value.ok_or_else(|| TaskError::new(format!("the setup has no value `{name}`")))?;
        // The error of serde would quote the value.
        let mismatch = |_| TaskError::new(format!("the setup's value `{name}` is no {}", std::any::type_name::<T>()));
        serde_json::to_value(value).and_then(serde_json::from_value).map_err(mismatch)
    }

    /// Shares a value with all users and the teardown. It is a secret: reports and logs mask it.
    ///
    /// # Errors
    /// Outside a setup or a refresh, and when the value cannot be written as JSON.
    pub fn set_setup_value<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) -> TaskResult {
        let may_share = matches!(self.context.hook, Some(Hook::Setup | Hook::Refresh));
        let values = self.context.setup_values.as_ref().filter(|_| may_share);
        let values = values.ok_or_else(|| TaskError::new("only a setup or a refresh can set a setup value"))?;
        values.set(name, serde_json::from_str::<Value>(&serde_json::to_string(value)?)?);
        Ok(())
    }
}
