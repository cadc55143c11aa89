"""Deploys, changes and drills clusters on the lab's hosts. Run it with `make test-deploy`."""
import sys

from adoption import adopted
from fleet import fleet
from guide import image, new
from harness import step
from team import copies, lost, moved, packages, provinces, replaced, settings

# Those from team.py share one cluster, so they run in this order.
ALL = (new, adopted, image, copies, lost, settings, packages, provinces, replaced, moved, fleet)
names = [it.__name__ for it in ALL]
chosen = sys.argv[1:] or names
if not set(chosen) <= set(names):
    sys.exit(f"The scenarios are: {' '.join(names)}")
for scenario in ALL:
    if scenario.__name__ in chosen:
        step(f"{scenario.__name__}: {scenario.__doc__}")
        scenario()
step("passed")
