//! Deals the users of each class to Locust processes.
//!
//! Each class is spread evenly over all processes, and what is left over goes to the one with the fewest users. A user
//! cannot be moved in Locust, only be stopped here and started there: so counts change by no more than they must.

/// The users of a process, per class.
pub type Counts = Vec<u64>;

/// Changes the counts so that together they are what is wanted of each class. Without processes, nothing happens.
pub fn deal(wanted: &[u64], held: &mut [&mut Counts]) {
    if held.is_empty() {
        return;
    }
    held.iter_mut().for_each(|counts| counts.resize(wanted.len(), 0));
    for (class, wanted) in wanted.iter().enumerate() {
        let mut sum: u64 = held.iter().map(|counts| counts[class]).sum();
        while sum < *wanted {
            let least = place(held, |counts| (counts[class], total(counts)));
            held[least][class] += 1;
            sum += 1;
        }
        while sum > *wanted {
            let most = place(held, |counts| std::cmp::Reverse((counts[class], total(counts))));
            held[most][class] -= 1;
            sum -= 1;
        }
    }
}

/// Gives a process that joined its part of the users of the others.
pub fn even_out(held: &mut [&mut Counts]) {
    let classes = held.iter().map(|counts| counts.len()).max().unwrap_or(0);
    held.iter_mut().for_each(|counts| counts.resize(classes, 0));
    for class in 0..classes {
        while let Some((least, most)) = uneven(held, |counts| counts[class]) {
            move_user(held, class, most, least);
        }
    }
    while let Some((least, most)) = uneven(held, total) {
        let class = (0..classes).find(|class| held[most][*class] > held[least][*class]);
        let Some(class) = class else { break };
        move_user(held, class, most, least);
    }
}

/// The processes that have fewest and most of something, if they differ by more than one.
fn uneven(held: &[&mut Counts], of: impl Fn(&Counts) -> u64) -> Option<(usize, usize)> {
    let (least, most) = (place(held, &of), place(held, |counts| std::cmp::Reverse(of(counts))));
    (!held.is_empty() && of(held[most]) > of(held[least]) + 1).then_some((least, most))
}

fn move_user(held: &mut [&mut Counts], class: usize, from: usize, to: usize) {
    held[from][class] -= 1;
    held[to][class] += 1;
}

/// The first process for which this is smallest.
fn place<K: Ord>(held: &[&mut Counts], key: impl Fn(&Counts) -> K) -> usize {
    (0..held.len()).min_by_key(|at| key(held[*at])).unwrap_or(0)
}

fn total(counts: &Counts) -> u64 {
    counts.iter().sum()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn refs(held: &mut [Counts]) -> Vec<&mut Counts> {
        held.iter_mut().collect()
    }

    fn is_even(held: &[Counts]) -> bool {
        let classes = held.first().map_or(0, Vec::len);
        let spread = |of: &dyn Fn(&Counts) -> u64| {
            let all: Vec<u64> = held.iter().map(of).collect();
            all.iter().max().unwrap_or(&0) - all.iter().min().unwrap_or(&0)
        };
        (0..classes).all(|class| spread(&|counts| counts[class]) <= 1)
    }

    proptest! {
        #[test]
        fn counts_are_those_wanted_and_every_class_is_spread_evenly(
            steps in prop::collection::vec(prop::collection::vec(0_u64..40, 3), 1..8),
            processes in 1_usize..6,
        ) {
            let mut held = vec![Counts::new(); processes];
            for wanted in &steps {
                deal(wanted, &mut refs(&mut held));
                for (class, wanted) in wanted.iter().enumerate() {
                    prop_assert_eq!(held.iter().map(|counts| counts[class]).sum::<u64>(), *wanted);
                }
                prop_assert!(is_even(&held), "{:?}", held);
            }
            held.push(Counts::new());
            even_out(&mut refs(&mut held));
            prop_assert!(is_even(&held), "{:?}", held);
            let wanted = &steps[steps.len() - 1];
            let sums: Vec<u64> = (0..3).map(|class| held.iter().map(|counts| counts[class]).sum()).collect();
            prop_assert_eq!(&sums, wanted);
        }
    }

    #[test]
    fn one_more_user_stops_no_other() {
        let mut held = vec![vec![2, 1], vec![1, 2], vec![1, 1]];
        let before = held.clone();
        deal(&[5, 4], &mut refs(&mut held));
        assert!(held.iter().flatten().zip(before.iter().flatten()).all(|(now, before)| now >= before), "{held:?}");
        assert_eq!(held[2], [2, 1], "the one with the fewest");
    }

    #[test]
    fn few_users_of_many_classes_are_spread_too() {
        let mut held = vec![vec![1, 1, 1, 1], vec![0, 0, 0, 0]];
        even_out(&mut refs(&mut held));
        assert_eq!(held.iter().map(total).collect::<Vec<_>>(), [2, 2]);
    }

    #[test]
    fn without_processes_nothing_happens() {
        deal(&[5], &mut []);
        even_out(&mut []);
    }
}
