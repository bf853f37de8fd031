//! Messages about the workers that a run waits for.

/// How many there are of those that have all of these tags.
pub fn waiting(there: u64, expected: u64, tags: &[String]) -> String {
    format!("waiting for {} to be ready, {there} of {expected} connected", workers(tags))
}

/// Why the run was not started.
pub fn given_up(there: u64, expected: u64, tags: &[String]) -> String {
    format!("gave up waiting for {} to connect: {there} of {expected} did", workers(tags))
}

/// Others may be connected, but do not count.
fn workers(tags: &[String]) -> String {
    if tags.is_empty() { "workers".to_owned() } else { format!("workers tagged {}", tags.join(", ")) }
}

/// In Locust each process is a worker, and scripts expect as many.
pub fn hint(there: u64) -> &'static str {
    if there == 0 { "" } else { " (with --processes, a worker still counts once)" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_expects_a_worker_for_each_process_is_told_that_they_count_once() {
        assert_eq!(hint(1), " (with --processes, a worker still counts once)");
        assert_eq!(hint(0), "", "no worker is there that could count wrong");
    }

    #[test]
    fn workers_without_the_tags_of_a_run_are_not_taken_for_missing_ones() {
        let tags = ["zone:a".to_owned(), "ssd".to_owned()];
        assert_eq!(waiting(0, 2, &tags), "waiting for workers tagged zone:a, ssd to be ready, 0 of 2 connected");
        assert_eq!(given_up(0, 2, &tags), "gave up waiting for workers tagged zone:a, ssd to connect: 0 of 2 did");
    }
}
