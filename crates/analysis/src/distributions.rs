//! Critical values.

use libm::{erfc, exp, log};

/// The share of comparisons of equal runs that may find a regression.
const FALSE_ALARMS: f64 = 0.01;

/// The half-width of an interval in standard errors, with the Bonferroni correction for `figures` statistics.
pub(crate) fn critical_z(figures: usize) -> f64 {
    let tail = FALSE_ALARMS / figures.max(1) as f64;
    bisect(0.0, 10.0, |z| erfc(z / std::f64::consts::SQRT_2) / 2.0 > tail)
}

/// Student's value for the tail that `z` has under the normal distribution; within 3 % from five degrees of freedom.
pub(crate) fn critical_t(z: f64, freedom: f64) -> f64 {
    (freedom * (exp(z * z * (freedom - 1.5) / square(freedom - 1.0)) - 1.0)).sqrt()
}

/// The likelihood-ratio statistic of a share among `count` trials: about the square of its distance in standard errors.
pub(crate) fn deviance(count: f64, seen: f64, expected: f64) -> f64 {
    let term = |seen: f64, expected: f64| if seen > 0.0 { seen * log(seen / expected) } else { 0.0 };
    2.0 * count * (term(seen, expected) + term(1.0 - seen, 1.0 - expected))
}

/// By how many standard errors one Poisson count is below another.
pub(crate) fn count_errors_below(count: f64, other: f64) -> f64 {
    if count + other > 0.0 { (other - count) / (other + count).sqrt() } else { 0.0 }
}

/// The last point on the way from `inside` to `outside` at which a condition holds.
pub(crate) fn bisect(mut inside: f64, mut outside: f64, holds: impl Fn(f64) -> bool) -> f64 {
    for _ in 0..36 {
        let middle = f64::midpoint(inside, outside);
        *if holds(middle) { &mut inside } else { &mut outside } = middle;
    }
    inside
}

pub(crate) fn square(value: f64) -> f64 {
    value * value
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn critical_values_are_those_of_the_tables() {
        let z = critical_z(10);
        assert!((z - 3.0902).abs() < 1e-4, "{z}");
        for (freedom, t) in [(5.0, 5.893), (10.0, 4.144), (30.0, 3.385)] {
            assert!((critical_t(z, freedom) / t - 1.0).abs() < 0.03, "{freedom}");
        }
    }

    #[test]
    fn counts_differ_by_standard_errors_and_two_zeros_do_not_differ() {
        for (count, other, errors) in [(30.0, 70.0, 4.0), (70.0, 30.0, -4.0), (0.0, 0.0, 0.0)] {
            assert!((count_errors_below(count, other) - errors).abs() < 1e-12, "{count} against {other}");
        }
    }
}
