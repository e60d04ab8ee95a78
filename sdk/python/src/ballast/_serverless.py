"""Decides whether a client's process lives on after a request, so that it can keep a charge."""

import os
from pathlib import PurePath

PLATFORMS = ("AWS_LAMBDA_FUNCTION_NAME", "VERCEL", "FUNCTION_TARGET", "FUNCTIONS_WORKER_RUNTIME")
"""The variables of AWS Lambda, Vercel, Google's Cloud Run functions and Azure Functions."""


def looks_serverless(charges_dir: str | os.PathLike[str] | None) -> bool:
    """Returns the default of the option `serverless`."""
    if said := os.environ.get("BALLAST_SERVERLESS"):
        if said not in ("0", "1"):
            raise ValueError(f"BALLAST_SERVERLESS must be 0 or 1, but is {said!r}.")
        return said == "1"
    if charges_dir and not PurePath(charges_dir).is_relative_to("/tmp"):  # a function's /tmp ends with it
        return False
    return any(map(os.environ.get, PLATFORMS))
