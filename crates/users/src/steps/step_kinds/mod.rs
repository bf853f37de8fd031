//! Kinds of steps that are one module each: it implements `StepKind`, and [`STEP_KINDS`] lists it.

pub(crate) mod grpc;

use std::fmt::Debug;
use std::future::Future;
use std::sync::Arc;

use akrida_scenario::step_kind::{Object, RegisteredStep, StepReader, StepRegistration};
use akrida_template::Template;
use futures_util::future::LocalBoxFuture;

use super::compiler::Compiler;
use crate::flow::Flow;
use crate::runner::Runner;

/// What the scenario loader accepts beside its built-in steps.
///
/// Not a constant: that would recompile the steps, unoptimised, in the crate that uses it.
pub static STEP_KINDS: &[StepRegistration] = &[register::<akrida_grpc::step::GrpcStep>()];

/// A kind of step. The type is a decoded step, which all arbiters share.
pub(crate) trait StepKind: Send + Sync + Sized + 'static {
    /// Its keys; the first selects the kind.
    const KEYS: &'static [&'static str];
    /// Its JSON Schema.
    const SCHEMA: &'static str;
    /// The step as the users of one arbiter run it.
    type Program: Debug;

    /// Decodes a step. The reader reports problems with their lines, and notes the variables that are read and set.
    fn decode<'n>(reader: &mut StepReader<'_, 'n>, step: &Object<'n>) -> Option<Self>;

    /// The methods and names of the samples that it records, which thresholds may name.
    fn sample_names(&self) -> Vec<(Arc<str>, Template)>;

    /// Compiles it for a class. The servers that it is known to reach go to the compiler's `targets`, for `--allow-host`,
    /// and what cannot work to its `problems`.
    fn compile(&self, compiler: &mut Compiler<'_>) -> Self::Program;

    /// Runs it once for a user.
    fn run(program: &Self::Program, user: &mut Runner) -> impl Future<Output = Flow>;
}

/// A compiled step of any kind.
pub(crate) trait StepProgram: Debug {
    fn run<'a>(&'a self, user: &'a mut Runner) -> LocalBoxFuture<'a, Flow>;
}

/// The definition of a registered step, whatever its kind.
struct Definition(Box<CompileStep>);

type CompileStep = dyn Fn(&mut Compiler<'_>) -> Box<dyn StepProgram> + Send + Sync;

struct ProgramOf<K: StepKind>(K::Program);

impl<K: StepKind> Debug for ProgramOf<K> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(f)
    }
}

impl<K: StepKind> StepProgram for ProgramOf<K> {
    fn run<'a>(&'a self, user: &'a mut Runner) -> LocalBoxFuture<'a, Flow> {
        Box::pin(K::run(&self.0, user))
    }
}

const fn register<K: StepKind>() -> StepRegistration {
    StepRegistration::new(K::KEYS, K::SCHEMA, decode::<K>)
}

fn decode<'n, K: StepKind>(reader: &mut StepReader<'_, 'n>, step: &Object<'n>) -> Option<RegisteredStep> {
    let step = K::decode(reader, step)?;
    let (sample_names, variables) = (step.sample_names(), reader.variables().to_vec());
    let definition = Definition(Box::new(move |compiler| Box::new(ProgramOf::<K>(step.compile(compiler)))));
    Some(RegisteredStep { sample_names, variables, opening: reader.take_opening(), definition: Arc::new(definition) })
}

pub(crate) fn compile(compiler: &mut Compiler<'_>, step: &RegisteredStep) -> Box<dyn StepProgram> {
    let Definition(compile) = step.definition.downcast_ref().expect("`register` makes every registration");
    compile(compiler)
}

#[cfg(test)]
mod tests;
