"""A token without TLS. These clients make no call."""

import pytest

from ballast import Ballast


@pytest.mark.parametrize(
    ("url", "token", "exposed"),
    [
        ("https://a.invalid:7431,http://b.invalid:7431,http://c.invalid", "secret", "b.invalid"),
        ("http://127.0.0.1.invalid", "secret", "127.0.0.1.invalid"),
        ("http://localhost:7431,http://127.0.0.2:7431,http://[::1]:7431,https://a.invalid", "secret", None),
        ("http://b.invalid:7431", "", None),
    ],
)
def test_a_token_for_another_host_needs_tls(
    caplog: pytest.LogCaptureFixture, url: str, token: str, exposed: str | None
) -> None:
    Ballast(url, token=token).close()
    warning = f"The token is sent to {exposed} without TLS, so others can read it. Use https://."
    assert [message for message in caplog.messages if "token" in message] == ([warning] if exposed else [])
