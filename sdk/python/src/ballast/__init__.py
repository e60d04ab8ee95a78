"""The library for Ballast, a store for prepaid balances.

    import ballast

    with ballast.hold("alice", "1.00") as hold:
        cost = do_the_work()
        hold.charge(cost)

These functions find the cluster through BALLAST_URL, BALLAST_TOKEN and BALLAST_CA. The clients `Ballast` and
`AsyncBallast` have the same functions as methods, and take their settings as arguments too.
"""

from . import _namespace
from . import params as params
from . import topups as topups
from . import types as types
from . import webhooks as webhooks
from ._charge import Charge as Charge
from ._client import AsyncBallast as AsyncBallast
from ._client import Ballast as Ballast
from ._errors import *
from ._functions import *
from ._hold import AsyncHold as AsyncHold
from ._hold import Hold as Hold
from ._meter import AsyncMeter as AsyncMeter
from ._meter import Meter as Meter
from ._pages import AsyncPages as AsyncPages
from ._pages import Pages as Pages
from ._queue import ChargeStats as ChargeStats
from ._refusals import *
from ._session import CallInfo as CallInfo

__path__ = _namespace.SharedPath(__name__, __path__)  # type: ignore[assignment]
