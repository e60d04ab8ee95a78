// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;

/** An entry or a refusal on an account. */
public final class Event extends Model {
  @SerializedName("time") private Instant time;
  @SerializedName("log_time") private Instant logTime;
  @SerializedName("event_time") private Instant eventTime;
  @SerializedName("what") private String what;
  @SerializedName("sequence") private Long sequence;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("balance") private BigDecimal balance;
  @SerializedName("balance_units") private BigInteger balanceUnits;
  @SerializedName("available") private BigDecimal available;
  @SerializedName("available_units") private BigInteger availableUnits;
  @SerializedName("reason") private String reason;
  @SerializedName("code") private Long code;
  @SerializedName("code_name") private String codeName;
  @SerializedName("inherited_code") private Long inheritedCode;
  @SerializedName("inherited_code_name") private String inheritedCodeName;
  @SerializedName("reference") private String reference;
  @SerializedName("operation") private String operation;
  @SerializedName("caller") private String caller;
  @SerializedName("refused_by") private String refusedBy;
  @SerializedName("cap") private String cap;
  @SerializedName("twice_of") private Long twiceOf;
  @SerializedName("undone_by") private Long undoneBy;
  @SerializedName("refunded") private BigDecimal refunded;
  @SerializedName("refunded_units") private BigInteger refundedUnits;
  @SerializedName("uncharged") private BigDecimal uncharged;
  @SerializedName("uncharged_units") private BigInteger unchargedUnits;
  @SerializedName("refunded_by") private List<Long> refundedBy = List.of();
  @SerializedName("spender") private String spender;
  @SerializedName("grant") private String grant;
  @SerializedName("parts") private List<EventPart> parts = List.of();
  @SerializedName("next") private String next;

  /** The instant from which the event counts. */
  public Instant getTime() { return time; }

  /** When its entry was written, if that was later. */
  public Instant getLogTime() { return logTime; }

  /** The caller's event time, if it differs from <code>time</code>. */
  public Instant getEventTime() { return eventTime; }

  /** The kind of the entry, or "refused". */
  public String getWhat() { return what; }

  /** Sequence number of the entry. */
  public Long getSequence() { return sequence; }

  /** What the entry added to the account. For an open hold, what it holds. For a refusal, what was asked for. A
   * decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** Posted balance after the entry. An account with a parent has none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getBalance() { return balance; }

  /** <code>balance</code> in minor units: a whole number. */
  public BigInteger getBalanceUnits() { return balanceUnits; }

  /** What was available when the operation was refused. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAvailable() { return available; }

  /** <code>available</code> in minor units: a whole number. */
  public BigInteger getAvailableUnits() { return availableUnits; }

  /** Why it was refused, for people. */
  public String getReason() { return reason; }

  /** The caller's code of the entry. */
  public Long getCode() { return code; }

  /** The name of that code. */
  public String getCodeName() { return codeName; }

  /** A capture or a refund without a code: that of its hold or charge, under which it counts. */
  public Long getInheritedCode() { return inheritedCode; }

  /** The name of that code. */
  public String getInheritedCodeName() { return inheritedCodeName; }

  /** The caller's reference. */
  public String getReference() { return reference; }

  /** The operation's id. */
  public String getOperation() { return operation; }

  /** Who made the entry, as in <code>Entry</code>. A refusal has none. */
  public String getCaller() { return caller; }

  /** The level above this account that refused. */
  public String getRefusedBy() { return refusedBy; }

  /** The cap that refused, and when it has room again, for people. */
  public String getCap() { return cap; }

  /** An earlier entry with the same reference and amount: a likely duplicate. */
  public Long getTwiceOf() { return twiceOf; }

  /** The entry after which all of it was given back. */
  public Long getUndoneBy() { return undoneBy; }

  /** The sum of its reversals. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRefunded() { return refunded; }

  /** <code>refunded</code> in minor units: a whole number. */
  public BigInteger getRefundedUnits() { return refundedUnits; }

  /** The part of a charge's cost that was not booked. Only a charge's first entry has it. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getUncharged() { return uncharged; }

  /** <code>uncharged</code> in minor units: a whole number. */
  public BigInteger getUnchargedUnits() { return unchargedUnits; }

  /** The entries of its reversals, oldest first. */
  public List<Long> getRefundedBy() { return refundedBy; }

  /** The account below this one that spent the amount. */
  public String getSpender() { return spender; }

  /** The grant that the entry is about. */
  public String getGrant() { return grant; }

  /** The grants that paid, or got money back. */
  public List<EventPart> getParts() { return parts; }

  /** The command for the next step. */
  public String getNext() { return next; }
}
