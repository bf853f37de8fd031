//! A group or a stream's timing under way. If it is cut off, its age is a lower bound for thresholds.

use std::rc::Rc;
use std::time::Instant;

use akrida_model::stats::metrics::StreamMetric;
use akrida_model::stats::recorder::EndpointId;

use crate::shared::context::SharedContext;

/// Records its age if it is dropped before [`Self::finish`].
pub(crate) struct Timing {
    /// `None` once it has finished.
    context: Option<SharedContext>,
    pub(crate) endpoint: EndpointId,
    /// `None` for a group.
    metric: Option<StreamMetric>,
    pub(crate) began: Instant,
}

impl Timing {
    pub(crate) fn start(context: &SharedContext, endpoint: EndpointId, metric: Option<StreamMetric>) -> Self {
        Self { context: Some(Rc::clone(context)), endpoint, metric, began: Instant::now() }
    }

    pub(crate) fn finish(mut self) {
        self.context = None;
    }
}

impl Drop for Timing {
    fn drop(&mut self) {
        // Without a permit the user has waited for its worker, and not for the target.
        if let Some(context) = self.context.as_ref().filter(|context| context.permit.holds())
            && let Ok(mut recorder) = context.recorder.try_borrow_mut()
        {
            recorder.record_unfinished(self.endpoint, self.metric, self.began.elapsed().as_micros() as u64);
        }
    }
}
