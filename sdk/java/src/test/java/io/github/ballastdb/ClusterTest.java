package io.github.ballastdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.ballastdb.exception.AccountFrozenException;
import io.github.ballastdb.exception.InsufficientFundsException;
import io.github.ballastdb.exception.InvalidRequestException;
import io.github.ballastdb.exception.NotDoneException;
import io.github.ballastdb.exception.UnknownAccountException;
import io.github.ballastdb.exception.VelocityExceededException;
import io.github.ballastdb.model.Account;
import io.github.ballastdb.model.WatchAnswer;
import io.github.ballastdb.param.AdvanceClockParams;
import io.github.ballastdb.param.CalendarCapParams;
import io.github.ballastdb.param.CapParams;
import io.github.ballastdb.param.CaptureHoldParams;
import io.github.ballastdb.param.CreateAccountParams;
import io.github.ballastdb.param.CreateChargeParams;
import io.github.ballastdb.param.CreateGrantParams;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.DebitParams;
import io.github.ballastdb.param.FindParams;
import io.github.ballastdb.param.GetReportParams;
import io.github.ballastdb.param.GetRevenueParams;
import io.github.ballastdb.param.GetStatementParams;
import io.github.ballastdb.param.ListAccountsParams;
import io.github.ballastdb.param.Operation;
import io.github.ballastdb.param.PreviewParams;
import io.github.ballastdb.param.RefundReferenceParams;
import io.github.ballastdb.param.SetAllowanceParams;
import io.github.ballastdb.param.SetCapsParams;
import io.github.ballastdb.param.SetFrozenParams;
import io.github.ballastdb.param.SetLabelsParams;
import io.github.ballastdb.param.WatchParams;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Calls a real cluster, which TestJava in tests/sdk starts with a test clock and the ledger usd.
 */
@EnabledIfSystemProperty(named = "ballast.test.url", matches = ".+")
@Timeout(120)
class ClusterTest {
  private static final BigDecimal ONE = new BigDecimal("1.00");

  private final BallastBuilder options =
      Ballast.builder().setUrl(System.getProperty("ballast.test.url"));
  private final Ballast ballast = options.build();
  private final String account = "ü +/" + Ballast.newId();

  @BeforeEach
  void openAccount() {
    ballast.createAccount(CreateAccountParams.builder(account).setLedger("usd").build());
    ballast.credit(account, new BigDecimal("1E+1"));
  }

  private void assertAvailable(String wanted) {
    assertEquals(new BigDecimal(wanted), ballast.getAccount(account).getAvailable());
  }

  private DebitParams.Builder debit(String id) {
    return DebitParams.builder(account, ONE).setId(id);
  }

  @Test
  void refundsAllChargesWithOneReference() {
    ballast.debit(debit(account + 1).setReference("run-97").build());
    ballast.debit(debit(account + 2).setReference("run-97").build());
    assertEquals(
        new BigDecimal("2.00"), ballast.previewReferenceRefund(account, "run-97").getAmount());
    var refund = RefundReferenceParams.builder(account, "run-97").setId(Ballast.newId()).build();
    ballast.refundReference(refund);
    ballast.debit(debit(account + 4).setReference("run-97").build());
    assertEquals(new BigDecimal("2.00"), ballast.refundReference(refund).getAmount());
    assertAvailable("9.00");
  }

  @Test
  void eachChangeOfAListHasItsOwnOutcome() {
    String hold = ballast.createHold(account, ONE).getOperation();
    var large = debit(account).setAmount(new BigDecimal("50"));
    var outcomes =
        ballast.submitBatch(
            List.of(
                Operation.debit(DebitParams.builder(account, ONE).build()),
                Operation.debit(large.build()),
                Operation.debit(DebitParams.builder(account, new BigDecimal("0.001")).build()),
                Operation.charge(CreateChargeParams.builder(account, ONE).setHold(hold).build()),
                Operation.setLabels(
                    SetLabelsParams.builder(account).setLabels(Map.of("a", "b")).build())));
    var codes = List.of("applied", "insufficient_funds", "invalid", "applied", "applied");
    assertEquals(codes, BatchTest.codes(outcomes));
    ballast.credit(account, new BigDecimal("50"));
    assertEquals(
        codes,
        BatchTest.codes(ballast.submitBatch(outcomes.stream().map(Outcome::change).toList())));
    assertAvailable("58.00");
    var twice = Collections.nCopies(2, Operation.debit(large.setRetryRefused(true).build()));
    assertEquals(List.of("applied", "applied"), BatchTest.codes(ballast.submitBatch(twice)));
    assertAvailable("8.00");
  }

  @Test
  void oversizedChangeFailsAlone() {
    var small = Operation.debit(DebitParams.builder(account, ONE).build());
    var huge = Operation.debit(debit(account).setReference("料".repeat(200_000)).build());
    var outcomes = ballast.submitBatch(List.of(small, huge, huge, small));
    assertEquals(InvalidRequestException.class, outcomes.get(1).error().getClass());
    assertAvailable("8.00");
  }

  @Test
  void endlessDurationFailsAlone() {
    var small = Operation.debit(DebitParams.builder(account, ONE).build());
    var endless = CreateHoldParams.builder(account, ONE).setTimeout(Duration.ofDays(365_000));
    var outcomes = ballast.submitBatch(List.of(small, Operation.hold(endless.build())));
    assertEquals(List.of("applied", "invalid"), BatchTest.codes(outcomes));
    assertAvailable("9.00");
  }

  @Test
  void idInsideAGroupIsExplained() {
    var group = List.of(Operation.debit(debit("inner").build()));
    var error = assertThrows(InvalidRequestException.class, () -> ballast.submitGroup(group));
    assertTrue(error.getMessage().contains("only the group takes an id"), error.getMessage());
  }

  @Test
  void idsKeepTheirLetters() {
    for (String id : List.of("fee-münster", "fee-mönster", "料金😀", ".", "..", "-", "a+b $1 {id}")) {
      assertEquals(id, ballast.debit(debit(id).build()).getOperation());
      assertTrue(ballast.debit(debit(id).build()).getReplayed());
      assertEquals(id, ballast.getOperation(id).getEntry().getOperationId());
    }
    assertAvailable("3.00");
  }

  @Test
  void slipsMoveNothing() {
    for (String id : List.of("", "fee ", "😀".substring(0, 1))) {
      assertThrows(IllegalArgumentException.class, () -> ballast.debit(debit(id).build()));
    }
    assertThrows(NullPointerException.class, () -> CaptureHoldParams.builder("h").setAmount(null));
    assertThrows(
        InvalidRequestException.class,
        () -> ballast.createCharge(account, new BigDecimal("-0.001")));
    var nobody = ListAccountsParams.builder().setLabels(Map.of()).build();
    assertThrows(IllegalArgumentException.class, () -> ballast.listAccounts(nobody).iterator());
    var inParts = CreateHoldParams.builder(account, ONE).setInParts(true).build();
    assertThrows(IllegalArgumentException.class, () -> ballast.hold(inParts));
    assertThrows(UnknownAccountException.class, () -> ballast.getStatement("nobody").iterator());
    assertAvailable("10.00");
  }

  @Test
  void refusalIsFinalUntilAnotherAttempt() {
    var dear = debit(account).setAmount(new BigDecimal("11"));
    var refusal = assertThrows(InsufficientFundsException.class, () -> ballast.debit(dear.build()));
    assertEquals(account, refusal.getId());
    assertFalse(refusal.getMessage().contains("Idempotency"), refusal.getMessage());
    dear.setRetryRefused(true);
    assertThrows(InsufficientFundsException.class, () -> ballast.debit(dear.build()));
    ballast.credit(account, ONE);
    assertTrue(ballast.debit(dear.build()).getAttempt() >= 3);
    assertTrue(ballast.debit(dear.build()).getReplayed());
    assertAvailable("0.00");
  }

  @Test
  void groupsAndPreviewsTakeTheRequestsOfRoutes() {
    var caps = List.of(CapParams.builder(Duration.ofMinutes(1501), BigDecimal.TEN).build());
    var labels = Map.of("name", account);
    var operations =
        List.of(
            Operation.debit(DebitParams.builder(account, ONE).setCode(7).build()),
            Operation.setLabels(SetLabelsParams.builder(account).setLabels(labels).build()),
            Operation.setVelocity(SetCapsParams.builder(account).setCaps(caps).build()));
    assertTrue(ballast.preview(operations).getPreview());
    var garbled = PreviewParams.builder(operations).setId("ü").build();
    assertThrows(IllegalArgumentException.class, () -> ballast.preview(garbled));
    assertAvailable("10.00");
    long sequence = ballast.submitGroup(operations).getOperations().get(0).getSequence();
    assertEquals(7, ballast.getEntry(sequence).getCode());
    var found = ballast.listAccounts(ListAccountsParams.builder().setLabels(labels).build());
    assertEquals(List.of(account), found.stream().map(Account::getId).toList());
    assertEquals(
        Duration.ofMinutes(1501),
        ballast.getAccount(account).getCaps().get(0).getCap().getWindow());
  }

  @Test
  void totalCapNamesNoTime() {
    var caps = List.of(CalendarCapParams.builder("total", ONE).build());
    ballast.setCaps(SetCapsParams.builder(account).setCalendarCaps(caps).build());
    ballast.debit(account, ONE);
    var refusal = assertThrows(VelocityExceededException.class, () -> ballast.debit(account, ONE));
    assertTrue(refusal.getMessage().contains("1.00/total never resets"), refusal.getMessage());
    var use = ballast.getAccount(account).getCalendarCaps().get(0);
    assertEquals(ONE, use.getUsed());
    assertTrue(use.getResetsAt().isAfter(Instant.parse("2262-01-01T00:00:00Z")));
  }

  @Test
  void grantCanBeAnOpeningBalance() {
    var grant = CreateGrantParams.builder(account, ONE).setOpeningBalance(true).build();
    assertTrue(ballast.getEntry(ballast.createGrant(grant).getSequence()).getOpeningBalance());
  }

  @Test
  void suspensionStopsOnlyNewWork() {
    ballast.setFrozen(SetFrozenParams.builder(account, true).setSuspended(true).build());
    assertThrows(AccountFrozenException.class, () -> ballast.debit(account, ONE));
    ballast.debit(DebitParams.builder(account, ONE).setOverrun(true).build());
    assertTrue(ballast.getAccount(account).getSuspended());
  }

  @Test
  void answersOfOtherRoutesCanBeRead() {
    Instant before = ballast.getClock().getTime();
    var step = AdvanceClockParams.builder().setBy(Duration.ofMillis(1)).build();
    assertEquals(before.plusMillis(1), ballast.advanceClock(step).getTime());
    assertEquals("sms", ballast.nameCode("usd", 9, "sms").getName());
    ballast.setAllowance(
        SetAllowanceParams.builder(account).setAmount(ONE).setEvery("month").setPrice(ONE).build());
    assertEquals(ONE, ballast.getAllowance(account).getAllowance().getAmount());
    assertEquals(ONE, ballast.listGrants(account).iterator().next().getPrice());
    assertEquals(new BigDecimal("11.00"), ballast.getBudget(account).getSpendable());
    assertTrue(ballast.getActivity(account).iterator().hasNext());
    var report = GetReportParams.builder("usd").setMonth("2027-01").setAccounts(List.of(account));
    assertEquals(1, ballast.getReport(report.build()).getAccounts().size());
    var revenue = GetRevenueParams.builder("usd").setMonth("2027-01").build();
    assertEquals("USD", ballast.getRevenue(revenue).getCurrencies().get(0).getCurrency());
  }

  @Test
  void listsFetchOnlyThePagesThatAreRead() {
    for (int i = 0; i < 5; i++) {
      ballast.debit(debit(account + i).setReference(account).build());
    }
    var calls = new AtomicInteger();
    Ballast counted =
        options.setAroundCall((name, id, owner, next) -> calls.incrementAndGet()).build();
    var statement =
        counted.getStatement(
            GetStatementParams.builder(account).setPageSize(2).setForward(true).build());
    assertEquals("account_created", statement.iterator().next().getKind());
    assertEquals(1, calls.get());
    assertEquals(7, statement.stream().count());
    var found = ballast.find(FindParams.builder(account).setPageSize(2).build());
    assertEquals(5, found.getEntries().size());
    assertFalse(found.getIncomplete());
  }

  @Test
  void holdIsExtendedAndThenVoidedEvenAfterAnInterrupt() {
    var params = CreateHoldParams.builder(account, ONE).setTimeout(Duration.ofMillis(300)).build();
    var extensions =
        WatchParams.builder().setAccounts(List.of(account)).setKinds(List.of("hold_extended"));
    try (Hold hold = ballast.hold(params);
        Feed feed = ballast.watch(extensions.build())) {
      for (int seen = 0; seen < 2; ) {
        seen += feed.iterator().next().getEntries().size();
      }
      assertEquals("open", ballast.getHold(hold.getId()).getState());
      Thread.currentThread().interrupt();
    }
    assertTrue(Thread.interrupted());
    assertAvailable("10.00");
  }

  @Test
  void costWithTooManyDecimalsBooksNothing() {
    var cost = new BigDecimal("0.409");
    try (Hold hold = ballast.hold(account, ONE)) {
      assertThrows(InvalidRequestException.class, () -> hold.charge(cost));
      assertAvailable("9.00");
      hold.charge(new BigDecimal("0.41"));
    }
    assertThrows(InvalidRequestException.class, () -> ballast.createCharge(account, cost));
    var charge = Operation.charge(CreateChargeParams.builder(account, cost).build());
    assertEquals(List.of("invalid"), BatchTest.codes(ballast.submitBatch(List.of(charge))));
    assertAvailable("9.59");
  }

  @Test
  void halfOfAnEmojiIsRefusedOnlyInIdsAndNames() {
    String half = "😀".substring(0, 1);
    var charge = CreateChargeParams.builder(account, ONE);
    assertThrows(IllegalArgumentException.class, () -> charge.setId("job" + half));
    assertThrows(IllegalArgumentException.class, () -> ballast.getAccount(account + half));
    var labels = SetLabelsParams.builder(account);
    assertThrows(IllegalArgumentException.class, () -> labels.setLabels(Map.of(half, "a")));
    ballast.setLabels(labels.setLabels(Map.of("name", half)).build());
    ballast.createCharge(charge.setReference("😀" + half).build());
    String stored = ballast.getStatement(account).iterator().next().getReference();
    assertEquals("😀" + Character.toString(0xfffd), stored);
  }

  @Test
  void chargeAfterItsBlockIsBookedOnce() {
    Hold hold = ballast.hold(account, BigDecimal.TEN);
    try (hold) {
      assertThrows(InvalidRequestException.class, () -> hold.charge(ONE.negate()));
    }
    assertAvailable("10.00");
    assertEquals(hold.charge(ONE).getSequence(), hold.charge(ONE).getSequence());
    assertAvailable("9.00");
  }

  @Test
  void feedContinuesFromStoredPosition() {
    WatchAnswer stored;
    try (Feed feed = ballast.watch(WatchParams.builder().setFromNow(true).build())) {
      stored = feed.iterator().next();
    }
    ballast.debit(debit(account).build());
    var position = WatchParams.builder().setAfterSequence(stored.getSequence());
    Feed feed = ballast.watch(position.setAfterLink(stored.getLink()).build());
    var ids = new ArrayList<String>();
    for (WatchAnswer part : feed) {
      part.getEntries().forEach(entry -> ids.add(entry.getOperationId()));
      if (!ids.isEmpty()) {
        Threads.POOL.execute(feed::close);
      }
    }
    assertEquals(List.of(account), ids);
    Feed foreign = ballast.watch(position.setAfterLink("1").build());
    assertEquals(
        "out_of_range",
        assertThrows(NotDoneException.class, () -> foreign.iterator().next()).getCode());
  }
}
