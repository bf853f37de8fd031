//! Gives the arrivals of an open model to the users that serve them, on one arbiter.
//!
//! The user that became idle last serves next: connections stay warm, and no more users are started than are needed.
//! A user serves its own class, and leaves when another one needs its place far more.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Poll, Waker};

use akrida_model::ids::UserIndex;
use akrida_model::plan::arrivals::Arrival;

use super::backlog::{Backlog, class_in_need, furthest_behind};

/// Idle users and waiting arrivals, per class.
#[derive(Debug)]
pub struct ArrivalDispatcher {
    classes: Vec<RefCell<Line>>,
    closed: Cell<bool>,
    /// The user that leaves its place to another class and has not ended yet.
    leaver: Cell<Option<UserIndex>>,
}

#[derive(Debug, Default)]
struct Line {
    /// The last seat is always taken. Of the others, users may have left some.
    idle: Vec<Rc<IdleUser>>,
    backlog: Backlog,
    /// Users that were started and have not come for an arrival yet.
    coming: HashSet<UserIndex>,
    /// Whether a user has found no row of data: further ones would find none either.
    is_out_of_rows: bool,
}

/// A user that waits for an arrival.
#[derive(Debug)]
struct IdleUser {
    user: UserIndex,
    arrival: Cell<Option<Arrival>>,
    waker: RefCell<Option<Waker>>,
    /// Whether the user still sits on it.
    taken: Cell<bool>,
}

impl ArrivalDispatcher {
    /// A desk for this many classes.
    #[must_use]
    pub fn new(classes: usize) -> Self {
        let classes = (0..classes).map(|_| RefCell::default()).collect();
        Self { classes, closed: Cell::new(false), leaver: Cell::new(None) }
    }

    /// A user of a class was started: it will come for an arrival, or end before.
    pub fn expect(&self, class: usize, user: UserIndex) {
        self.classes[class].borrow_mut().coming.insert(user);
    }

    /// Records that a user is stopping and will not serve an arrival.
    pub fn expect_no_more(&self, user: UserIndex) {
        self.classes.iter().for_each(|line| _ = line.borrow_mut().coming.remove(&user));
    }

    /// A user has ended. Returns whether it did so to leave its place to another class.
    pub fn ended(&self, user: UserIndex) -> bool {
        self.expect_no_more(user);
        let has_left = self.leaver.get() == Some(user);
        if has_left {
            self.leaver.set(None);
        }
        has_left
    }

    /// A user of a class has found no row of data. What waits is left to the users that have one.
    pub(crate) fn has_no_rows(&self, class: usize) {
        self.classes[class].borrow_mut().is_out_of_rows = true;
    }

    /// Whether a user of a class has found no row of data.
    pub(crate) fn is_out_of_rows(&self, class: usize) -> bool {
        self.classes[class].borrow().is_out_of_rows
    }

    /// Gives an arrival to an idle user; false if there is none.
    pub fn offer(&self, class: usize, arrival: Arrival) -> bool {
        let Some(seat) = self.next_idle(class) else { return false };
        seat.arrival.set(Some(arrival));
        if let Some(waker) = seat.waker.take() {
            waker.wake();
        }
        true
    }

    /// Lets an arrival wait for the next user of its class; false if too many wait already.
    pub fn enqueue(&self, class: usize, arrival: Arrival) -> bool {
        !self.closed.get() && self.classes[class].borrow_mut().backlog.push(arrival)
    }

    #[must_use]
    pub fn has_waiting(&self) -> bool {
        self.classes.iter().any(|line| !line.borrow().backlog.is_empty())
    }

    pub(crate) fn has_waiting_of(&self, class: usize) -> bool {
        !self.classes[class].borrow().backlog.is_empty()
    }

    /// Arrivals that wait or are being served, given how many users exist.
    #[must_use]
    pub fn unfinished(&self, users: u64) -> u64 {
        let (mut waiting, mut unoccupied) = (0, 0);
        for line in self.classes.iter().map(RefCell::borrow) {
            waiting += line.backlog.len();
            unoccupied += line.coming.len() + line.idle.iter().filter(|seat| seat.taken.get()).count();
        }
        waiting as u64 + users.saturating_sub(unoccupied as u64)
    }

    /// Drops the arrivals that have waited too long; returns how many.
    pub fn expire(&self, now_us: u64) -> u64 {
        self.classes.iter().map(|line| line.borrow_mut().backlog.expire(now_us)).sum()
    }

    /// The class for which a user should start in a free place: the one that is furthest behind of those of which more
    /// arrivals wait than users are coming.
    #[must_use]
    pub fn short_of_users(&self, now_us: u64) -> Option<usize> {
        let behind_us = self.behind_us(now_us, |line| !line.is_out_of_rows && line.backlog.len() > line.coming.len());
        furthest_behind(behind_us).map(|(_, class)| class)
    }

    /// The class for which a user should start in the place of an idle one: far behind, and none is coming.
    #[must_use]
    pub fn in_need(&self, now_us: u64) -> Option<usize> {
        self.in_greater_need(0, now_us)
    }

    /// Whether a user that has served an arrival should exit, so that another class gets its place. Only one user does
    /// so at a time: the next may leave only after [`Self::ended`] was called for this one.
    pub(crate) fn lets_leave(&self, class: usize, user: UserIndex, now_us: u64) -> bool {
        if self.closed.get() || self.leaver.get().is_some() {
            return false;
        }
        let own_us = self.classes[class].borrow().backlog.behind_us(now_us).unwrap_or(0);
        let leaves = self.in_greater_need(own_us, now_us).is_some();
        if leaves {
            self.leaver.set(Some(user));
        }
        leaves
    }

    /// The class that needs a user far more than one that is so far behind.
    fn in_greater_need(&self, own_us: u64, now_us: u64) -> Option<usize> {
        // A user that is coming serves what waits; only then is it known whether one more is needed.
        class_in_need(self.behind_us(now_us, |line| !line.is_out_of_rows && line.coming.is_empty()), own_us)
    }

    /// How far behind each class is of which this holds.
    fn behind_us(&self, now_us: u64, holds: impl Fn(&Line) -> bool) -> impl Iterator<Item = Option<u64>> {
        self.classes.iter().map(move |line| {
            let line = line.borrow();
            if holds(&line) { line.backlog.behind_us(now_us) } else { None }
        })
    }

    /// An idle user that need not be kept: of the class that has the most, but not of this one.
    #[must_use]
    pub fn spare(&self, class: Option<usize>) -> Option<UserIndex> {
        let others = (0..self.classes.len()).filter(|other| Some(*other) != class);
        let most = others.max_by_key(|other| self.classes[*other].borrow().idle.len())?;
        self.next_idle(most).map(|seat| seat.user)
    }

    /// Takes an arrival away with a user that ends before it came for one; false if none waits.
    pub(crate) fn take_along(&self, class: usize, user: UserIndex) -> bool {
        self.take_waiting(class, user).is_some()
    }

    /// Lets no further arrival wait. Those that wait already can still be taken.
    pub fn close(&self) {
        self.closed.set(true);
    }

    /// Whether no further arrival may wait: the load is over.
    pub(crate) fn is_closed(&self) -> bool {
        self.closed.get()
    }

    /// Gives up the arrivals that wait; returns how many did.
    pub fn clear(&self) -> u64 {
        self.classes.iter().map(|line| line.borrow_mut().backlog.clear()).sum()
    }

    /// The next arrival for a user, which waits for it. Dropping the future gives an arrival that came meanwhile back.
    pub(crate) async fn next(&self, class: usize, user: UserIndex) -> Arrival {
        if let Some(arrival) = self.take_waiting(class, user) {
            return arrival;
        }
        let seat =
            Rc::new(IdleUser { user, arrival: Cell::new(None), waker: RefCell::default(), taken: Cell::new(true) });
        self.classes[class].borrow_mut().idle.push(Rc::clone(&seat));
        let sitting = IdleGuard { dispatcher: self, class, seat: &seat };
        poll_fn(|cx| {
            if let Some(arrival) = sitting.seat.arrival.take() {
                return Poll::Ready(arrival);
            }
            sitting.seat.waker.replace(Some(cx.waker().clone()));
            Poll::Pending
        })
        .await
    }

    fn take_waiting(&self, class: usize, user: UserIndex) -> Option<Arrival> {
        let mut line = self.classes[class].borrow_mut();
        if !line.coming.is_empty() {
            line.coming.remove(&user);
        }
        line.backlog.take()
    }

    fn next_idle(&self, class: usize) -> Option<Rc<IdleUser>> {
        let mut line = self.classes[class].borrow_mut();
        let seat = line.idle.pop();
        line.forget_left();
        seat
    }
}

impl Line {
    /// Removes trailing entries of users that are no longer idle, so that a class does not appear to have many of them.
    fn forget_left(&mut self) {
        while self.idle.pop_if(|seat| !seat.taken.get()).is_some() {}
    }
}

/// Leaves the seat when it is dropped.
struct IdleGuard<'a> {
    dispatcher: &'a ArrivalDispatcher,
    class: usize,
    seat: &'a IdleUser,
}

impl Drop for IdleGuard<'_> {
    fn drop(&mut self) {
        self.seat.taken.set(false);
        // Idle users do not poll the backlog, so the arrival has to be offered to them.
        if let Some(arrival) = self.seat.arrival.take()
            && !self.dispatcher.offer(self.class, arrival)
        {
            self.dispatcher.classes[self.class].borrow_mut().backlog.put_back(arrival);
        }
        self.dispatcher.classes[self.class].borrow_mut().forget_left();
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    fn arrival(index: u64) -> Arrival {
        Arrival { index, due_us: index * 1_000_000, stagger_us: 0 }
    }

    #[test]
    fn the_user_that_became_idle_last_serves_next() {
        let dispatcher = ArrivalDispatcher::new(1);
        let (mut first, mut second) =
            (Box::pin(dispatcher.next(0, UserIndex(1))), Box::pin(dispatcher.next(0, UserIndex(2))));
        assert!(first.as_mut().now_or_never().is_none() && second.as_mut().now_or_never().is_none());
        assert!(dispatcher.offer(0, arrival(7)));
        assert_eq!(second.now_or_never(), Some(arrival(7)));
        assert!(first.now_or_never().is_none());
    }

    #[test]
    fn an_arrival_waits_for_a_user_of_its_class() {
        let dispatcher = ArrivalDispatcher::new(2);
        assert!(!dispatcher.offer(1, arrival(0)));
        assert!(dispatcher.enqueue(1, arrival(0)));
        assert!(dispatcher.next(0, UserIndex(1)).now_or_never().is_none());
        assert_eq!(dispatcher.next(1, UserIndex(2)).now_or_never(), Some(arrival(0)));
    }

    #[test]
    fn a_user_that_leaves_gives_its_arrival_back_and_is_not_offered_another() {
        let dispatcher = ArrivalDispatcher::new(1);
        let mut user = Box::pin(dispatcher.next(0, UserIndex(1)));
        assert!(user.as_mut().now_or_never().is_none());
        assert!(dispatcher.offer(0, arrival(3)));
        drop(user);
        assert_eq!(dispatcher.next(0, UserIndex(2)).now_or_never(), Some(arrival(3)));
        assert!(!dispatcher.offer(0, arrival(4)));
    }

    #[test]
    fn what_a_user_that_leaves_gives_back_goes_to_one_that_is_idle() {
        let dispatcher = ArrivalDispatcher::new(1);
        let (mut first, mut second) =
            (Box::pin(dispatcher.next(0, UserIndex(1))), Box::pin(dispatcher.next(0, UserIndex(2))));
        assert!(first.as_mut().now_or_never().is_none() && second.as_mut().now_or_never().is_none());
        assert!(dispatcher.offer(0, arrival(7)));
        drop(second);
        assert_eq!((first.now_or_never(), dispatcher.has_waiting()), (Some(arrival(7)), false));
    }

    #[test]
    fn what_waits_too_long_or_to_the_end_is_dropped_and_counted() {
        let dispatcher = ArrivalDispatcher::new(1);
        (0..10).for_each(|index| assert!(dispatcher.enqueue(0, arrival(index))));
        let wait_us = crate::shared::backlog::LATE_ARRIVAL_WAIT.as_micros() as u64;
        assert_eq!(dispatcher.expire(wait_us + 3_500_000), 4);
        dispatcher.close();
        assert!(!dispatcher.enqueue(0, arrival(11)));
        assert_eq!((dispatcher.clear(), dispatcher.clear()), (6, 0));
    }

    #[test]
    fn one_user_at_a_time_leaves_its_place_to_a_class_that_is_far_behind() {
        let dispatcher = ArrivalDispatcher::new(2);
        assert!(dispatcher.enqueue(1, arrival(0)) && dispatcher.enqueue(0, arrival(5)));
        let (early_us, now_us) = (900_000, 6_000_000);
        assert!(!dispatcher.lets_leave(0, UserIndex(1), early_us) && dispatcher.in_need(early_us).is_none());
        assert!(!dispatcher.lets_leave(1, UserIndex(3), now_us), "its own class is the one in need");
        assert!(dispatcher.lets_leave(0, UserIndex(1), now_us) && !dispatcher.lets_leave(0, UserIndex(2), now_us));
        assert!(!dispatcher.ended(UserIndex(2)) && dispatcher.ended(UserIndex(1)) && !dispatcher.ended(UserIndex(1)));
        assert_eq!(dispatcher.in_need(now_us), Some(1));
    }

    #[test]
    fn a_class_needs_no_user_while_one_is_coming() {
        let (dispatcher, now_us) = (ArrivalDispatcher::new(2), 9_000_000);
        assert!((0..3).all(|index| dispatcher.enqueue(1, arrival(index))));
        dispatcher.expect(1, UserIndex(7));
        assert!(dispatcher.in_need(now_us).is_none() && !dispatcher.lets_leave(0, UserIndex(1), now_us));
        assert_eq!(dispatcher.next(1, UserIndex(7)).now_or_never(), Some(arrival(0)));
        assert_eq!(dispatcher.in_need(now_us), Some(1), "it has come, and that was not enough");
        dispatcher.expect(1, UserIndex(8));
        assert!(!dispatcher.ended(UserIndex(8)));
        assert_eq!(dispatcher.in_need(now_us), Some(1), "it has ended before it came");
    }

    #[test]
    fn no_more_users_start_in_free_places_than_arrivals_wait_for_one() {
        let (dispatcher, now_us) = (ArrivalDispatcher::new(2), 3_000_000);
        assert!(
            dispatcher.enqueue(0, arrival(1)) && dispatcher.enqueue(1, arrival(2)) && dispatcher.enqueue(1, arrival(3))
        );
        for (user, class) in [0, 1, 1].into_iter().enumerate() {
            assert_eq!(dispatcher.short_of_users(now_us), Some(class), "what has waited longest comes first");
            dispatcher.expect(class, UserIndex(user as u64));
        }
        assert_eq!(dispatcher.short_of_users(now_us), None);
        assert!(dispatcher.take_along(1, UserIndex(1)) && !dispatcher.ended(UserIndex(1)));
        assert_eq!(
            dispatcher.short_of_users(now_us),
            None,
            "who ends before it serves an arrival is not replaced for it"
        );
    }

    #[test]
    fn no_users_start_for_a_class_that_is_out_of_rows() {
        let (dispatcher, now_us) = (ArrivalDispatcher::new(2), 9_000_000);
        assert!((0..3).all(|index| dispatcher.enqueue(1, arrival(index))));
        assert_eq!((dispatcher.short_of_users(now_us), dispatcher.in_need(now_us)), (Some(1), Some(1)));
        dispatcher.has_no_rows(1);
        assert_eq!((dispatcher.short_of_users(now_us), dispatcher.in_need(now_us)), (None, None));
        assert!(!dispatcher.lets_leave(0, UserIndex(1), now_us));
        assert_eq!(
            dispatcher.next(1, UserIndex(7)).now_or_never(),
            Some(arrival(0)),
            "one that has a row still serves it"
        );
    }

    #[test]
    fn nobody_leaves_a_desk_that_is_closed() {
        let dispatcher = ArrivalDispatcher::new(2);
        assert!(dispatcher.enqueue(1, arrival(0)) && dispatcher.has_waiting());
        dispatcher.close();
        assert!(!dispatcher.lets_leave(0, UserIndex(1), 9_000_000));
    }

    #[test]
    fn a_spare_user_is_of_the_class_with_the_most_idle_ones() {
        let dispatcher = ArrivalDispatcher::new(3);
        let mut users: Vec<_> = [(1, 10), (2, 20), (2, 21)]
            .into_iter()
            .map(|(class, user)| Box::pin(dispatcher.next(class, UserIndex(user))))
            .collect();
        assert!(users.iter_mut().all(|user| user.as_mut().now_or_never().is_none()));
        assert_eq!(dispatcher.spare(Some(0)), Some(UserIndex(21)));
        users.truncate(1);
        assert_eq!(dispatcher.spare(Some(0)), Some(UserIndex(10)), "the class of those that have left has none");
        assert_eq!(ArrivalDispatcher::new(2).spare(Some(0)), None);
    }

    #[test]
    fn a_class_whose_last_idle_user_was_given_an_arrival_has_none_to_spare() {
        let dispatcher = ArrivalDispatcher::new(2);
        let mut users: Vec<_> = [(1, 10), (0, 1), (0, 2), (0, 3)]
            .into_iter()
            .map(|(class, user)| Box::pin(dispatcher.next(class, UserIndex(user))))
            .collect();
        assert!(users.iter_mut().all(|user| user.as_mut().now_or_never().is_none()));
        // Two of the class leave, before the one that became idle last.
        users.drain(1..3);
        assert!(dispatcher.offer(0, arrival(0)));
        assert_eq!(dispatcher.spare(None), Some(UserIndex(10)));
    }
}
