//! The operations on named scenarios, schedules, repeats, trends and baselines.

use super::of_core::bytes;
use super::writer::Writer;
use crate::scenarios::{RepeatRun, SaveScenario, ScenarioDetails, ScenarioListed, ScenarioName, StartScenario};
use crate::schedules::{AddSchedule, ScheduleListed, ScheduleName};
use crate::trend::Trend;
use crate::{BYTES, Done, Started, paths};

pub(super) fn write(api: &mut Writer) {
    api.get("listScenarios", paths::SCENARIOS, "Lists the named scenarios.").fails(&[409]).lists::<ScenarioListed>();
    api.post("saveScenario", paths::SCENARIOS, "Creates or replaces a named scenario.")
        .takes::<SaveScenario>()
        .gives::<ScenarioListed>(200);
    api.get("showScenario", paths::SCENARIOS_SHOW, "A named scenario with its outline.")
        .asked::<String>("name", "The name under which the scenario is saved.")
        .fails(&[400, 404, 409])
        .gives::<ScenarioDetails>(200);
    api.post("startScenario", paths::SCENARIOS_START, "Starts a named scenario.")
        .takes::<StartScenario>()
        .fails(&[404])
        .gives::<Started>(201);
    api.post("deleteScenario", paths::SCENARIOS_DELETE, "Deletes a named scenario; its runs stay.")
        .takes::<ScenarioName>()
        .fails(&[404])
        .gives::<Done>(200);
    api.post("repeatRun", paths::RUN_AGAIN, "Starts a run with the version and the parameters of this one.")
        .takes::<RepeatRun>()
        .gives::<Started>(201);
    api.post("pinRun", paths::RUN_PIN, "Makes a run the baseline of its scenario.").gives::<Done>(200);
    api.post("unpinRun", paths::RUN_UNPIN, "Makes a baseline an ordinary run.").gives::<Done>(200);
    api.post("deleteRun", paths::RUN_DELETE, "Deletes a run that has ended, with its samples.").gives::<Done>(200);
    api.get("listSchedules", paths::SCHEDULES, "Lists the schedules.").fails(&[409]).lists::<ScheduleListed>();
    api.post("addSchedule", paths::SCHEDULES, "Adds a schedule.")
        .takes::<AddSchedule>()
        .fails(&[404])
        .gives::<Done>(200);
    for (id, path, summary) in [
        ("pauseSchedule", paths::SCHEDULES_PAUSE, "Pauses a schedule."),
        ("resumeSchedule", paths::SCHEDULES_RESUME, "Resumes a schedule."),
        ("deleteSchedule", paths::SCHEDULES_DELETE, "Deletes a schedule; its runs stay."),
    ] {
        api.post(id, path, summary).takes::<ScheduleName>().fails(&[404]).gives::<Done>(200);
    }
    api.get("getTrend", paths::TREND, "The ended runs of one scenario, the oldest first.")
        .asked::<String>("scenario", "The `scenario` of these runs.")
        .asked::<String>("run", "A run of it, where several owners use that file name.")
        .fails(&[400, 409])
        .gives::<Trend>(200);
    api.get("getChunk", paths::CHUNK, "Downloads a chunk of a data file, for a backup.").fails(&[400, 409]).gives_as(
        200,
        BYTES,
        bytes(),
    );
}
