"""The programs of earlier releases, which build_releases leaves in the folder LICTOR_RELEASES."""
import os
import unittest


def program_of(version):
    path = os.path.abspath(os.path.join(os.environ.get("LICTOR_RELEASES", "build/releases"), version, "lictor"))
    return path if os.path.exists(path) else None


def needs_release(version):
    return unittest.skipUnless(program_of(version), "the earlier releases are not built (scripts/test releases)")
