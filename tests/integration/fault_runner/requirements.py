"""The conditions under which a step can run."""

from .deployments import PERSISTENCE_OPTIONS, Program, Shape
from .trial import Requirement
from .verdicts import Persistence

CLUSTER: Requirement = lambda deployment, _: deployment.shape is Shape.CLUSTER
BUS: Requirement = lambda deployment, _: deployment.shape is not Shape.SENTINEL
ONE_KEYSPACE: Requirement = lambda deployment, _: deployment.shape is Shape.CLUSTER or deployment.shards == 1
SYNC_CLUSTER: Requirement = lambda deployment, _: deployment.options.get("sync-replication") == "yes"
SHARED_SETTINGS: Requirement = lambda deployment, _: "cluster-settings" in deployment.options

SKEIN: Requirement = lambda deployment, _: not deployment.is_reference
MIXED: Requirement = lambda deployment, _: Program.PREVIOUS in deployment.programs
UPGRADES: Requirement = lambda deployment, _: deployment.upgrades_from is not None
HAS_PREVIOUS: Requirement = lambda deployment, files: MIXED(deployment, files) or UPGRADES(deployment, files)
# The previous release does not know the value `auto`, so a step could not restore it.
CAN_SET_MODE: Requirement = lambda deployment, files: "sync-replication" in deployment.options or not HAS_PREVIOUS(deployment, files)
STRICT: Requirement = lambda deployment, files: deployment.shape is Shape.GROUP or SYNC_CLUSTER(deployment, files)
AUTOMATIC: Requirement = lambda deployment, files: CLUSTER(deployment, files) and "sync-replication" not in deployment.options and not MIXED(deployment, files)
# Only synchronous shards promise to serve despite a sick host. A reference is only measured.
SICK_HOST_RULE: Requirement = lambda deployment, files: deployment.is_reference or STRICT(deployment, files) or AUTOMATIC(deployment, files)

AOF: Requirement = lambda _, persistence: PERSISTENCE_OPTIONS[persistence]["appendonly"] == "yes"
FILES: Requirement = lambda _, persistence: persistence not in (Persistence.NONE, Persistence.CACHE)
NO_FILES: Requirement = lambda deployment, persistence: not FILES(deployment, persistence)
