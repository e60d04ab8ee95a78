package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** A call has failed. It was refused, was not done, or has an unknown outcome. */
public class BallastException extends RuntimeException {
  private final Problem problem;

  public BallastException(Problem problem, Throwable cause) {
    super(problem.getDetail(), cause);
    this.problem = problem;
  }

  /** Returns the reason for programs, such as {@code insufficient_funds}. */
  public String getCode() {
    return problem.getCode();
  }

  /** Returns the id of the change, or null if the call has none. */
  public String getId() {
    return problem.getOperation();
  }

  /** Returns the details, such as the amount that was available. */
  public Problem getProblem() {
    return problem;
  }
}
