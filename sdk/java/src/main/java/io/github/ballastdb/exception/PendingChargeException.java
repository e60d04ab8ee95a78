package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;
import io.github.ballastdb.param.CreateChargeParams;

/** A charge has no answer, and the library does not keep it. The cause says what went wrong. */
public class PendingChargeException extends UnknownOutcomeException {
  private final CreateChargeParams charge;

  public PendingChargeException(Problem problem, CreateChargeParams charge, Throwable cause) {
    super(problem, cause);
    this.charge = charge;
  }

  /** Returns the charge. Pass it to {@code createCharge} until it is answered. */
  public CreateChargeParams getCharge() {
    return charge;
  }
}
