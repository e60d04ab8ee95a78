// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>group_refused</code>. */
public class GroupRefusedException extends RefusedException {
  public GroupRefusedException(Problem problem, Throwable cause) { super(problem, cause); }
}
