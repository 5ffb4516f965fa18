"""The two guarantees of ZAB's recovery, as properties of the servers in zab.py."""

from splitbrain import history, invariant, reachable


@history(frozenset())
def commits(seen, before, after):
    """Remember what was committed in each epoch."""
    return seen | {(after.epoch, zxid) for zxid in after.committed}


@reachable(folds=[commits])
def election_after_commit(servers, commits):
    return any(s.epoch > epoch for s in servers for epoch, _ in commits)


@invariant(folds=[commits], about=election_after_commit)
def committed_is_never_lost(servers, commits):
    """A committed proposal is in every history of a later epoch."""
    for s in servers:
        for epoch, zxid in sorted(commits):
            if s.epoch > epoch and zxid not in s.history:
                return f"{s.id} is in epoch {s.epoch} without the committed {zxid}"
    return True


@history(frozenset())
def recoveries(seen, before, after):
    """Remember the history with which each epoch was established."""
    if after.established and not before.established:
        return seen | {(after.epoch, after.history)}
    return seen


def skipped(s, epoch, kept):
    return [zxid for zxid in s.history if zxid.epoch < epoch and zxid not in kept]


@reachable(folds=[recoveries])
def proposal_is_skipped(servers, recoveries):
    return any(skipped(s, epoch, kept) for s in servers for epoch, kept in recoveries)


@invariant(folds=[recoveries], about=proposal_is_skipped)
def skipped_is_discarded(servers, recoveries):
    """A proposal that an established epoch skipped is in no history from that epoch on."""
    for s in servers:
        for epoch, kept in sorted(recoveries):
            if s.epoch >= epoch and skipped(s, epoch, kept):
                return f"{s.id} is in epoch {s.epoch} with a proposal that epoch {epoch} skipped"
    return True
