# Credits an account by HTTP: python3 credit.py TOKEN ACCOUNT URL. It works like curl.sh, with one member.
import json, sys, time, urllib.error, urllib.request

token, account, url = sys.argv[1:]


def credit(key):
    body = json.dumps({"account": account, "amount": "1.00"}).encode()
    request = urllib.request.Request(url + "/v1/credits", body, {"Authorization": "Bearer " + token, "Idempotency-Key": key})
    for pause in (0.1, 0.3, 1, 3, 10):
        try:
            return json.load(urllib.request.urlopen(request, timeout=15))
        except urllib.error.HTTPError as error:
            if error.code not in (429, 503, 504):
                raise
        except OSError:
            pass  # no answer: the same key makes it safe to ask again
        time.sleep(pause)
    raise TimeoutError(key)


for line in sys.stdin:
    credit(line.strip())
    print(flush=True)
