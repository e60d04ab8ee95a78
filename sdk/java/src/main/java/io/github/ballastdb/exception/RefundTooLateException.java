// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>refund_too_late</code>. */
public class RefundTooLateException extends RefusedException {
  public RefundTooLateException(Problem problem, Throwable cause) { super(problem, cause); }
}
