package io.github.ballastdb;

import io.github.ballastdb.exception.BallastException;
import io.github.ballastdb.model.Applied;
import io.github.ballastdb.param.Operation;

/**
 * How one change of {@link Ballast#submitBatch} has ended.
 *
 * @param change the change with its id, so that it is safe to send again
 * @param applied the answer, or null if there is an error
 * @param error what a single call would have thrown, or null if the change is applied
 */
public record Outcome(Operation change, Applied applied, BallastException error) {
  /** Returns the id of the change. */
  public String id() {
    return Batch.paramsOf(change).get("id");
  }
}
