"""Plays a story in rounds. In each, an event happens, the oracle measures, and petanotify's passes are judged."""

import json
import textwrap
from collections import Counter

from tests.system.cluster.common import MINUTE
from tests.system.cluster.whole_mails import SHOW_MAILS
from tests.system.truth import claims, judges, oracle, reader
from tests.system.truth.claims import MISSING, Verdict, true_if
from tests.system.truth.watcher import Watcher

# petanotify takes a step of more than five minutes for a jump of the clock.
LONG_STEP = 4 * MINUTE

# The times before the passes of a round. In the last one, each mail is due that `judge_silence` knows of.
ROUND = [MINUTE] * judges.RELIEF_PASS
AN_HOUR = [LONG_STEP] * 15


class Player:
    """Plays one story, with a petanotify that remembers nothing of other ones."""

    def __init__(self, folder, stage):
        self.stage = stage
        self.watcher = Watcher(folder, stage)
        self.events = []
        self.outcomes = Counter()
        # One text for each round with untrue claims.
        self.complaints = []

    def play(self, story):
        """Raises Disturbed if a round cannot be judged."""
        for event in story.events(self.stage, self.watcher):
            self.events.append(event)
            happened = reader.events_of(self.watcher.mails[-1]) if event == "follow" else [event]
            for each in happened:
                self.stage.happen(each)
            truth = oracle.measure(self.stage)
            first = len(self.watcher.passes)
            found = self.watch(event.split()[0], truth)
            if event == "follow":
                found += [(0, "last mail", verdict) for verdict in reader.judge_steps(happened, truth)]
            self.outcomes.update(verdict.outcome for _, _, verdict in found)
            if SHOW_MAILS:
                print(self._transcript(first), flush=True)
            if untrue := [finding for finding in found if finding[2].is_untrue]:
                oracle.confirm(self.stage, truth)
                self.complaints.append(self._complaint(untrue, truth))

    def watch(self, verb, truth):
        """Makes the passes of a round. Returns each Verdict with the number of its pass and its place."""
        passes, found = self.watcher.passes, []
        first = len(passes)
        if verb == "wait":
            promise = claims.judge_promise(passes[-1].screen.data, truth)
            found += [(0, "status before the event", verdict) for verdict in promise]
        if verb == "pools" and (truth.blocked or truth.undersized):
            raise oracle.Disturbed(f"the cluster is not whole at the start: {truth}")
        for step in self._steps(verb):
            self.watcher.make_pass(truth, step)
            found += [(len(passes) - first, place, verdict) for place, verdict in judges.judge_pass(passes)]
        number = len(passes) - first
        if verb == "pools":
            found += [(number, "before any event", verdict) for verdict in judges.judge_healthy_start(passes)]
        if verb == "heal":
            outcome = true_if(judges.is_told_all_clear(passes), MISSING)
            found.append((number, "mails", Verdict("all-clear", outcome, "an all-clear within two hours")))
        return found

    def _steps(self, verb):
        yield from ROUND[:2] if verb == "pools" else ROUND
        if verb == "hour":
            yield from AN_HOUR
        if verb == "heal":
            # What came and went rests for an hour, and after many mails the next one may wait as long.
            for step in 2 * AN_HOUR:
                if not judges.is_told_all_clear(self.watcher.passes):
                    yield step

    def _complaint(self, untrue, truth):
        passes_of = {}
        for number, place, verdict in untrue:
            passes_of.setdefault((place, verdict), set()).add(number)
        lines = [
            f"{verdict.outcome} ({verdict.kind}; {place}; passes {sorted(numbers)}): {verdict.claim}"
            for (place, verdict), numbers in passes_of.items()
        ]
        return "\n    ".join([f"  after {'; '.join(self.events)}", f"truth: {truth}", *lines])

    def _transcript(self, first):
        passes = self.watcher.passes[first:]
        texts = [f"======== {'; '.join(self.events)}\ntruth: {passes[0].truth}"]
        for number, each in enumerate(passes, 1):
            said = [mail.text for mail in each.mails]
            if number in (1, len(passes)):
                said += [each.screen.text, each.nagios.stdout, json.dumps(each.document.get("assessment"))]
            texts += [f"-------- pass {number}, {each.time:%H:%M}\n{textwrap.indent(text, '  ')}" for text in said]
        return "\n".join(texts)
