-- What a service would keep in its own database. Each function takes effect once for an id, and
-- returns the available balance. If the money is not enough, the check fails the call.
CREATE TABLE wallets (id text PRIMARY KEY, posted bigint NOT NULL, held bigint NOT NULL, CHECK (posted >= held));
CREATE TABLE jobs (id text PRIMARY KEY, wallet text NOT NULL, held bigint NOT NULL, cost bigint);

CREATE FUNCTION balance(account text) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
BEGIN
  RETURN (SELECT posted - held FROM wallets WHERE id = account);
END $$;

CREATE FUNCTION debit(job text, account text, amount bigint, OUT available bigint) LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO jobs VALUES (job, account, 0, amount) ON CONFLICT DO NOTHING;
  IF FOUND THEN
    UPDATE wallets SET posted = posted - amount WHERE id = account RETURNING posted - held INTO STRICT available;
  ELSE
    available := balance(account);
  END IF;
END $$;

CREATE FUNCTION hold(job text, account text, amount bigint, OUT available bigint) LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO jobs VALUES (job, account, amount, NULL) ON CONFLICT DO NOTHING;
  IF FOUND THEN
    UPDATE wallets SET held = held + amount WHERE id = account RETURNING posted - held INTO STRICT available;
  ELSE
    available := balance(account);
  END IF;
END $$;

CREATE FUNCTION charge(job text, account text, amount bigint, OUT available bigint) LANGUAGE plpgsql AS $$
DECLARE
  released bigint;
BEGIN
  UPDATE jobs SET cost = amount WHERE id = job AND cost IS NULL RETURNING held INTO released;
  IF FOUND THEN
    UPDATE wallets SET posted = posted - amount, held = held - released WHERE id = account RETURNING posted - held INTO STRICT available;
  ELSE
    available := balance(account);
  END IF;
END $$;

-- step charges the previous step of a meter, if there is one, and holds the next in the same transaction.
CREATE FUNCTION step(previous text, job text, account text, amount bigint) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
  PERFORM charge(previous, account, amount);
  RETURN hold(job, account, amount);
END $$;
