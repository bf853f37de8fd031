//! The options of `akrida login`, `logout` and `whoami`.

use akrida_api::MasterUrl;

use super::cluster_args::MastersArgs;
use super::environment::Environment;
use super::stored_logins::LoginFile;

/// What is done with the credential of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LoginCommand {
    /// Get one.
    In {
        /// Where it is kept.
        file: LoginFile,
        /// The name of this machine.
        machine: String,
        /// The variable or option that other commands would prefer to it.
        overriding: Option<&'static str>,
    },
    /// End it, and delete it from this file.
    Out(LoginFile),
    /// Show whose it is.
    Show {
        /// Whether as JSON.
        json: bool,
    },
}

/// The masters, without credentials, and what to do there.
pub(super) fn to_login(
    masters: &MastersArgs,
    environment: &Environment,
) -> Result<(Vec<MasterUrl>, LoginCommand), String> {
    let (file, machine) = (find_file(environment)?, environment.host_name.clone());
    let command = LoginCommand::In { file, machine, overriding: masters.find_explicit_credential(environment) };
    Ok((masters.without_credentials(environment)?, command))
}

pub(super) fn to_logout(
    masters: MastersArgs,
    environment: &Environment,
) -> Result<(Vec<MasterUrl>, LoginCommand), String> {
    let masters = or_signed_in(masters, environment)?.without_credentials(environment)?;
    Ok((masters, LoginCommand::Out(find_file(environment)?)))
}

/// Names the cluster of the only login, if none is named. Commands that change a cluster never guess it so.
pub(super) fn or_signed_in(mut masters: MastersArgs, environment: &Environment) -> Result<MastersArgs, String> {
    if masters.parse_named(environment)?.is_none() && masters.find_explicit_credential(environment).is_none() {
        match &LoginFile::find(environment).map_or(Ok(Vec::new()), |file| file.read())?[..] {
            [] => {}
            [only] => masters.masters = Some(only.masters.join(",")),
            several => {
                let names = Vec::from_iter(several.iter().map(|login| login.masters.join(",")));
                return Err(format!(
                    "you are signed in to several clusters; name one with --masters: {}",
                    names.join(" or ")
                ));
            }
        }
    }
    Ok(masters)
}

fn find_file(environment: &Environment) -> Result<LoginFile, String> {
    LoginFile::find(environment).ok_or_else(|| "there is no home directory; set HOME or XDG_CONFIG_HOME".to_owned())
}
