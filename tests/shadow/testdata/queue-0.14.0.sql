CREATE SCHEMA ballast_shadow;
CREATE UNLOGGED TABLE ballast_shadow.queue (n bigint PRIMARY KEY, op text, account text, amount numeric, id text,
  before numeric, after numeric) WITH (vacuum_truncate = false);
CREATE SEQUENCE ballast_shadow.added; CREATE SEQUENCE ballast_shadow.done; CREATE SEQUENCE ballast_shadow.dropped;
CREATE FUNCTION ballast_shadow.add(op text, account text, amount numeric, id text, before numeric, after numeric)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE n bigint;
BEGIN
  IF current_setting('transaction_read_only')::boolean THEN RETURN; END IF;
  n := nextval('ballast_shadow.added');
  IF n > 1000000 + (SELECT last_value FROM ballast_shadow.done) THEN PERFORM nextval('ballast_shadow.dropped');
  ELSE INSERT INTO ballast_shadow.queue VALUES (n, op, account, amount, id, before, after);
  END IF;
END $$;
GRANT USAGE ON SCHEMA ballast_shadow TO PUBLIC; GRANT EXECUTE ON FUNCTION ballast_shadow.add TO PUBLIC;
GRANT SELECT, INSERT, DELETE ON ballast_shadow.queue TO shadow;
GRANT SELECT ON ALL SEQUENCES IN SCHEMA ballast_shadow TO shadow; GRANT UPDATE ON ballast_shadow.done TO shadow;
GRANT SELECT ON wallets TO shadow;
