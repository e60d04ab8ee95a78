"""Serves the job of with_asyncio.py on PORT, for `ballastbench callers`. Its arguments are the callers' accounts."""

import os
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import uvicorn
from fastapi import FastAPI
from with_asyncio import connect


@asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    async with connect(sys.argv[1:]) as app.state.callers:
        yield


app = FastAPI(lifespan=lifespan)


@app.post("/jobs/{caller}")
async def run_job(caller: int) -> dict[str, bool]:
    await app.state.callers[caller].job()
    return {"charged": True}


uvicorn.run(app, port=int(os.environ["PORT"]), log_level="warning")
