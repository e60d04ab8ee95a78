package io.github.ballastdb;

/** Runs around each call with all its retries, in the caller's thread. Use it for traces. */
@FunctionalInterface
public interface AroundCall {
  /** Must run {@code next}, and cannot change its result. The id and the account may be null. */
  void around(String name, String id, String account, Runnable next);
}
