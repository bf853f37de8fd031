//! The state of one user: variables, random numbers, connections and cookies.

pub mod functions;
pub(crate) mod stop;
pub(crate) mod variables;

use std::rc::Rc;
use std::sync::Arc;

use akrida_http::client::Client;
use akrida_scenario::render::Renderer;
use akrida_template::Templates;
use fastrand::Rng;
use minijinja::Value;

use self::functions::with_random;
use self::variables::Variables;
use crate::auth::state::AuthState;
use crate::shared::setup_values::SetupValues;
use crate::shared::user_spec::UserSpec;
use crate::steps::page::LastPage;

/// The state of one user.
pub(crate) struct Session {
    /// Shared with templates only while they are rendered.
    variables: Arc<Variables>,
    random: Rng,
    pub(crate) auth: Option<Box<AuthState>>,
    pub(crate) client: Client,
    /// Further clients with the same cookies, kept from one `parallel` step to the next.
    pub(crate) siblings: Vec<Client>,
    /// While it is set, extracted values go here and leave the variables as they are.
    pub(crate) deferred: Option<Vec<(Arc<str>, Value)>>,
    /// What a `submit` takes its form from.
    pub(crate) page: Option<Rc<LastPage>>,
}

impl Session {
    pub(crate) fn new(spec: UserSpec, class: Arc<str>, seed: u64, client: Client) -> Self {
        Self {
            variables: Arc::new(Variables::new(spec.index, class)),
            random: Rng::with_seed(seed),
            client,
            siblings: Vec::new(),
            deferred: None,
            auth: None,
            page: None,
        }
    }

    /// The same with the values of the run's setup in reach of its templates.
    pub(crate) fn with_setup_values(mut self, values: Option<Arc<SetupValues>>) -> Self {
        Arc::make_mut(&mut self.variables).setup_values = values;
        self
    }

    pub(crate) fn with_origin(mut self, origin: Option<Arc<str>>) -> Self {
        Arc::make_mut(&mut self.variables).set_origin(origin);
        self
    }

    /// The user's random numbers.
    pub(crate) fn random(&mut self) -> &mut Rng {
        &mut self.random
    }

    /// Sets a variable.
    pub(crate) fn set(&mut self, name: &Arc<str>, value: Value) {
        Arc::make_mut(&mut self.variables).set(name, value);
    }

    /// Sets a variable to an extracted value, unless that is deferred.
    pub(crate) fn set_extracted(&mut self, name: &Arc<str>, value: Value) {
        match &mut self.deferred {
            Some(deferred) => deferred.push((Arc::clone(name), value)),
            None => Arc::make_mut(&mut self.variables).replace(name, value),
        }
    }

    /// Sets a variable to what it was, or removes it.
    pub(crate) fn restore(&mut self, name: &Arc<str>, value: Option<Value>) {
        match value {
            Some(value) => self.set(name, value),
            None => Arc::make_mut(&mut self.variables).remove(name),
        }
    }

    pub(crate) fn variables(&self) -> &[(Arc<str>, Value)] {
        self.variables.own()
    }

    /// The variables as they are now; the next change copies them.
    pub(crate) fn share_variables(&self) -> Arc<Variables> {
        Arc::clone(&self.variables)
    }

    /// The value of a variable.
    pub(crate) fn get(&self, name: &str) -> Option<Value> {
        self.variables.get(name).cloned()
    }

    /// Renders with this user's variables and random numbers.
    pub(crate) fn render<R>(&mut self, templates: &Templates, render: impl FnOnce(&Renderer<'_>) -> R) -> R {
        let variables = &Value::from_dyn_object(Arc::clone(&self.variables));
        with_random(&mut self.random, || render(&Renderer { templates, variables }))
    }
}

#[cfg(test)]
mod tests {
    use akrida_http::HttpOptions;
    use akrida_http::network::Network;
    use akrida_model::ids::UserIndex;

    use super::functions::register;
    use super::*;
    use crate::shared::seeds::UserSeeds;

    fn session(index: u64) -> Session {
        let spec = UserSpec { index: UserIndex(index), class: 0, intended_start_us: 0 };
        let network = Rc::new(Network::new(&HttpOptions::default()));
        Session::new(
            spec,
            "Shopper".into(),
            UserSeeds::new(1).take_for_closed(spec.index),
            Client::new(network, spec.index),
        )
    }

    fn text(session: &mut Session, source: &str) -> Option<String> {
        let mut templates = Templates::new(register);
        let template = templates.text(source).expect("compiles");
        session.render(&templates, |renderer| renderer.text(&template).ok().map(|text| text.into_owned()))
    }

    #[test]
    fn templates_see_the_user_and_the_latest_value_of_a_variable() {
        let mut session = session(7);
        assert_eq!(text(&mut session, "{{ user.class }}-{{ user.index }}").as_deref(), Some("Shopper-7"));
        let name: Arc<str> = "id".into();
        assert_eq!(text(&mut session, "{{ id }}"), None);
        session.set(&name, Value::from(1));
        session.set(&name, Value::from(2));
        assert_eq!(text(&mut session, "{{ id }}").as_deref(), Some("2"));
        session.restore(&name, None);
        assert_eq!(text(&mut session, "{{ id }}"), None);
    }

    #[test]
    fn users_draw_different_numbers_and_the_same_user_the_same() {
        let source = "{{ random_int(0, 1000000000) }}";
        assert_eq!(text(&mut session(1), source), text(&mut session(1), source));
        assert_ne!(text(&mut session(1), source), text(&mut session(2), source));
    }
}
