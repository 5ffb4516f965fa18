"""Observes the jobs of a check."""

from splitbrain.checks.revision import revised


def after_each_search(monkeypatch, observe):
    """Call `observe(agenda)` with each revised agenda."""

    def observed(*arguments):
        agenda = revised(*arguments)
        observe(agenda)
        return agenda

    monkeypatch.setattr("splitbrain.checks.check.revised", observed)


def jobs_for(monkeypatch, purpose):
    """A list that gains the plan of each job with this purpose when it is next to run."""
    plans = []

    def observe(agenda):
        job = agenda.next_job()
        if job and job.purpose is purpose and not any(job.plan is each for each in plans):
            plans.append(job.plan)

    after_each_search(monkeypatch, observe)
    return plans


def expire_after_first_job(monkeypatch, clock):
    after_each_search(monkeypatch, lambda agenda: clock.sleep(60 if agenda.report else 0))
