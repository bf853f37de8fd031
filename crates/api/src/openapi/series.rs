//! The operations on time series by endpoint and by worker.

use super::writer::Writer;
use crate::paths;
use crate::period::PeriodStatistics;
use crate::series::{TimeSeries, WorkerRanking};

pub(super) fn write(api: &mut Writer) {
    api.get("getEndpointSeries", paths::RUN_ENDPOINT_SERIES, "The time series of an endpoint.")
        .asked::<String>("method", "Its method; GROUP for a transaction.")
        .asked::<String>("name", "The name of the endpoint, as in the statistics.")
        .fails(&[400])
        .gives::<TimeSeries>(200);
    api.get("getWorkerSeries", paths::RUN_WORKER_SERIES, "The time series of a worker, of a tag, or of all workers.")
        .asked::<String>("name", "Only the worker of this name.")
        .asked::<String>("tag", "Only the workers with this tag.")
        .fails(&[400])
        .gives::<TimeSeries>(200);
    api.get("getPeriod", paths::RUN_PERIOD, "The statistics of the stored windows nearest to a period.")
        .asked::<f64>("from_s", "Its start, in seconds since the start of the run; 0 by default.")
        .asked::<f64>("to_s", "Its end; that of the run by default.")
        .fails(&[400])
        .gives::<PeriodStatistics>(200);
    api.get("rankWorkers", paths::RUN_WORKERS, "The workers of a run and their tags, the worst first.")
        .asked::<String>("sort", "latency (the default), failures, requests or name.")
        .asked::<String>("tag", "Only the workers with this tag.")
        .asked::<u32>("limit", "How many workers and tags to list; 100 by default.")
        .fails(&[400])
        .gives::<WorkerRanking>(200);
}
