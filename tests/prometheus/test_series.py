"""Analysis of raw samples: scrape intervals, counter increases, and periods of absence."""

from __future__ import annotations

from evenkeel.prometheus.series import (
    Absence,
    CounterIncrease,
    Series,
    counter_increases,
    find_absence,
    most_frequently_scraped,
    scrape_interval,
)


def series(*samples: tuple[float, float]) -> Series:
    return Series(labels={}, times=[t for t, _ in samples], values=[v for _, v in samples])


def test_the_interval_is_measured_from_the_samples_and_gaps_do_not_count() -> None:
    assert scrape_interval([series((0, 1), (1, 1), (2, 1), (30, 1), (31, 1))]) == 1


def test_the_slowest_series_sets_the_interval() -> None:
    quick = series((0, 1), (1, 1), (2, 1))
    slow = series((0, 1), (15, 1), (30, 1))
    assert scrape_interval([quick, slow]) == 15


def test_two_samples_are_too_few_for_an_interval() -> None:
    assert scrape_interval([series((0, 1), (1, 1))]) is None


def test_a_counter_increase_has_the_times_of_the_samples_before_and_after_it() -> None:
    assert counter_increases(series((0, 5), (1, 5), (2, 8)), begin=0.5) == [CounterIncrease(2, 1, 3)]


def test_a_counter_reset_counts_from_zero() -> None:
    assert [step.amount for step in counter_increases(series((0, 100), (1, 2), (2, 3)), begin=0)] == [2, 1]


def test_a_series_that_appears_after_the_beginning_was_zero_before() -> None:
    assert counter_increases(series((5, 4), (6, 4)), begin=1) == [CounterIncrease(5, None, 4)]


def test_the_initial_value_of_a_counter_is_not_an_increase() -> None:
    assert counter_increases(series((0, 400), (2, 400)), begin=1) == []


def test_an_absence_lasts_from_the_first_bad_sample_to_the_first_of_the_last_good_stretch() -> None:
    times = [0.0, 1.0, 2.0, 3.0, 4.0, 5.0, 6.0]
    assert find_absence(times, [True, True, False, True, False, True, True], begin=1.5) == Absence(2, 5)


def test_an_ongoing_absence_has_no_end() -> None:
    assert find_absence([0.0, 1.0, 2.0], [True, False, False], begin=0) == Absence(1, None)


def test_an_absence_that_ended_after_starting_before_the_period_is_ignored() -> None:
    assert find_absence([0.0, 1.0, 2.0], [False, True, True], begin=0.5) is None


def scraped(every: float, job: str, instance: str) -> Series:
    times = [n * every for n in range(5)]
    return Series(labels={"job": job, "instance": instance}, times=times, values=[1.0] * 5)


def test_each_instance_is_represented_by_its_most_frequently_scraped_series() -> None:
    health = scraped(1, "apiserver-health", "master-1")
    metrics = scraped(5, "apiserver", "master-1")
    other = scraped(5, "shop", "worker-1")
    assert most_frequently_scraped([metrics, health, other]) == [health, other]


def test_a_new_instance_is_included_before_its_scrape_interval_is_known() -> None:
    new = Series(labels={"job": "apiserver", "instance": "master-1"}, times=[19], values=[1])
    assert most_frequently_scraped([new]) == [new]


def test_a_series_with_one_sample_does_not_represent_an_instance_that_has_many() -> None:
    health = scraped(1, "apiserver-health", "master-1")
    rare = Series(labels={"job": "apiserver", "instance": "master-1"}, times=[0], values=[1])
    assert most_frequently_scraped([rare, health]) == [health]
