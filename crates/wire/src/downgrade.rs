//! Rewrites messages for a peer of an earlier protocol, which would end its link over anything that it does not know.
//!
//! - protocol 1: release 0.1.0
//! - protocol 2: segments of the master side, warnings, requests without a response time,
//!   [`Assignment::is_hosted`](super::Assignment::is_hosted) and
//!   [`FrameKind::MasterSide`]
//! - protocol 3: load reports and client paths in deltas
//! - protocol 4: custom metrics in deltas; setup and teardown; plans of several loads
//! - protocol 5: the limit of names; wider intervals; samples in deltas, and their settings
//! - protocol 6: unanswered requests by name, requests from before a reset, and the loads of names in deltas;
//!   capabilities, without which no worker is sent settings; exchanges of rows; whether a hook has recorded

use std::sync::Arc;

use akrida_model::bundle::BundleKind;
use akrida_model::positional::is_set;
use akrida_model::samples::CaptureSettings;
use akrida_model::settings::Capabilities;

use super::frame::FrameKind;
use super::hooks::HookReport;
use super::packed_delta::PackedDelta;
use super::{FromWorker, ToWorker};

/// Stands in for the outline of a program with hooks, which an earlier worker would run without them.
const OUTLINE_WITH_SETUP: &str = r#"{"classes":[],"settings":"setup: []"}"#;

impl ToWorker {
    /// The message as a worker of this protocol can read it; `None` if it is not sent.
    #[must_use]
    pub fn for_protocol(self, protocol: u8) -> Option<Self> {
        match self {
            Self::RowReply { .. } if protocol < 6 => None,
            Self::Begin(mut assignment) if protocol < 6 && assignment.shares_rows => {
                assignment.shares_rows = false;
                Self::Begin(assignment).for_protocol(protocol)
            }
            Self::IntervalWidth { .. } if protocol < 5 => None,
            // Such a worker keeps 500 names apart.
            Self::Begin(mut assignment)
                if protocol < 5 && (assignment.max_names.is_some() || is_set(&assignment.capture)) =>
            {
                (assignment.max_names, assignment.capture) = (None, CaptureSettings::default());
                Self::Begin(assignment).for_protocol(protocol)
            }
            Self::Hook(_) if protocol < 4 => None,
            // Such a worker rejects the key `setup` or `teardown`, and is excluded with that reason.
            Self::Begin(mut assignment) if protocol < 4 && assignment.has_hooks => {
                assignment.has_hooks = false;
                if let Some(program) = assignment.bundle.as_mut().filter(|bundle| bundle.kind == BundleKind::Program) {
                    Arc::make_mut(program).text = OUTLINE_WITH_SETUP.into();
                }
                Self::Begin(assignment).for_protocol(protocol)
            }
            // Such a worker rejects the keys of `load` that made these loads, and is excluded with that reason.
            Self::Begin(mut assignment) if protocol < 4 && !assignment.plan.loads().is_empty() => {
                assignment.plan = assignment.plan.without_loads();
                Self::Begin(assignment).for_protocol(protocol)
            }
            Self::Update { plan, .. } if protocol < 4 && !plan.loads().is_empty() => None,
            _ if protocol >= 2 => Some(self),
            Self::MasterSide { .. } => None,
            Self::Begin(mut assignment) => {
                assignment.is_hosted = false;
                Some(Self::Begin(assignment))
            }
            other => Some(other),
        }
    }
}

impl FromWorker {
    /// The message as a master of this protocol can read it; `None` if it is not sent.
    #[must_use]
    pub fn for_protocol(self, protocol: u8) -> Option<Self> {
        match self {
            Self::PackedDelta(PackedDelta { delta, endpoints }) => match Self::Delta(delta).for_protocol(protocol)? {
                Self::Delta(delta) => Some(Self::PackedDelta(PackedDelta { delta, endpoints })),
                other => Some(other),
            },
            Self::MasterSide { .. } | Self::Warning { .. } if protocol < 2 => None,
            Self::Hook(_) if protocol < 4 => None,
            Self::ExchangeRows { .. } if protocol < 6 => None,
            Self::Hello { profile, running, greeted_us, .. } if protocol < 6 => {
                Some(Self::Hello { profile, running, greeted_us, capabilities: Capabilities::default() })
            }
            Self::Hook(HookReport::Ended(job, mut outcome)) if protocol < 6 => {
                outcome.has_recorded = false;
                Some(Self::Hook(HookReport::Ended(job, outcome)))
            }
            Self::Delta(mut delta) => {
                delta.interval.measurements.downgrade(protocol.into());
                delta.interval.load.take_if(|_| protocol < 3);
                Some(Self::Delta(delta))
            }
            other => Some(other),
        }
    }
}

impl FrameKind {
    /// Whether a peer of this protocol knows the kind.
    #[must_use]
    pub fn is_in_protocol(self, protocol: u8) -> bool {
        protocol >= 2 || self != Self::MasterSide
    }
}
