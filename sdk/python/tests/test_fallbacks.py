"""What a client learns from an answer. Nothing is sent."""

import asyncio

from ballast._cluster import Cluster
from ballast._http import Response
from ballast._members import Members
from ballast._token import Token


def test_no_url_is_learned_that_would_expose_the_token() -> None:
    own, beside = "http://127.0.0.1:7431", "http://127.0.0.1:7432/cluster/id.0"
    cluster = Cluster()

    async def learn() -> None:
        members = Members([own], cluster, Token("secret", None), None, 1)
        named, response = f"http://bank-2.example:7431/cluster/id.0,{beside}", Response()
        response.feed(f"HTTP/1.1 200 OK\r\nBallast-Other-Members: {named}\r\nBallast-Voters: {named}\r\n\r\n".encode())
        members.note(response, own, cluster.home)
        await members.close()

    asyncio.run(learn())
    assert cluster.learned == cluster.voters == [beside]
