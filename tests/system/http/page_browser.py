# SPDX-License-Identifier: ISC
"""What the tests of the status page do with any browser."""

from harness import becomes_true, check

BOUND_S = 60  # for a state to come; a loaded machine gets the time it needs


class Browser:
    """A subclass adds open, look, resize, insert, press, complaints, asked and close."""

    def shows(self, claim, script):
        """Claims that the expression comes to be true."""
        holds = becomes_true(lambda: self.look(script), BOUND_S, gap_s=0.1) is not None
        check(claim, holds, "" if holds else self.look("document.body.innerText"))

    def type(self, field, text):
        """Replaces the text of an input field."""
        self.look(f"by('{field}').focus(); by('{field}').select(); document.execCommand('delete')")
        self.insert(text)
