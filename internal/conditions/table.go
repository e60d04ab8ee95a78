package conditions

import (
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/runas"
)

// Each row has the name, the usual severity, the runbook and the alerts, then the cause, what to
// do, and what not to do. UPDATE_GOLDEN=1 go test copies the rows to docs/operating/doctor.md.

// ifCrashing ends the advice to start a member. A bug can end each member again after its start.
const ifCrashing = "; if members keep crashing, see " + panics.Runbook

// Reaching the cluster.
var (
	NobodyAnswers = define("nobody-answers", Critical, "quorum-lost.md", "BallastQuorumLost",
		"no member answers",
		"check the addresses and certificates that you gave, then start the members: systemctl start ballastd on each host"+ifCrashing,
		"do not wipe or recover anything: once a majority runs again, all balances are there, but the history may need every disk")
	AddressesMissing = define("addresses-missing", Warning, "", "",
		"you gave no addresses, and the default ones do not answer",
		"set BALLAST_ENDPOINTS or --endpoints; with a plan, run . plan/operator/env on the machine that has the plan; "+
			"for a trial, start ballast dev",
		"do not restart or recover anything: the cluster may be fine")
	CertificatesMissing = define("certificates-missing", Critical, "", "",
		"members close your connection: they require TLS, or have too many connections",
		"with a plan, run . plan/operator/env on the machine that has the plan (docs/operating/deployment.md); "+
			"if the cluster has no TLS, see docs/runbooks/limits.md",
		"do not restart or recover anything: there may be nothing wrong")
	CertificateRejected = define("certificate-rejected", Warning, "", "",
		"a member's certificate has another name or an unknown authority; critical if it has expired",
		"check that the address and BALLAST_CA (--ca) belong to the same cluster",
		"do not restart or recover anything: the member is running")
	CallerRefused = define("caller-refused", Warning, "", "",
		"a member refuses your certificate or token",
		"ask an operator for another one; see docs/operating/security.md", "do not restart or recover anything: the member is running")
	NoCluster = define("no-cluster", Warning, "", "",
		"none of the members was bootstrapped or joined",
		"run ballast cluster bootstrap for one member, then ballast members add for the others",
		"do not bootstrap a second one: it would become a cluster of its own")
	MemberSilent = define("member-silent", Warning, "member-lost.md", "BallastMemberLost",
		"a member does not answer",
		"check its host: systemctl status ballastd, journalctl -u ballastd; starting it again is always safe"+ifCrashing,
		"do not wipe its data directory, and do not remove it before its replacement has joined, unless the replacement gets the same name")
	NotAMember = define("not-a-member", Note, "", "",
		"a running program does not belong to the cluster",
		"add it with ballast members add, or stop it", "do not send clients to it")
	NotExamined = define("not-examined", Note, "", "",
		"a member did not check itself",
		"try again", "do not conclude that it is healthy")
)

// Quorum and leadership.
var (
	NoMajority = define("no-majority", Critical, "quorum-lost.md", "BallastQuorumLost",
		"less than a majority of the voters answers, and none of them has a leader",
		"start the voters that do not answer: systemctl start ballastd on their hosts; wait for those that are still starting"+ifCrashing,
		"do not run ballast cluster recover while a majority may still start: acknowledged writes that only the others have would be lost")
	NoLeader = define("no-leader", Critical, "leader-lost.md", "BallastQuorumLost",
		"a majority answers, but there is no leader",
		"check again in a few seconds: an election takes about one, or up to a minute if the disks are slow; "+
			"if there is still no leader, find out which disks hang or which members cannot reach each other"+ifCrashing,
		"do not restart all members at once: each would have to load its data and catch up again")
	LeaderSilent = define("leader-silent", Critical, "leader-lost.md", "",
		"the members follow a leader that does not answer you",
		"check again in a few seconds: they replace a leader that they cannot reach either; if it stays, check the firewall in front of it",
		"do not restart the other members, and do not run ballast cluster recover")
	FollowsNobody = define("follows-nobody", Warning, "leader-lost.md", "BallastMemberLost",
		"a member hears from no leader",
		"check the network between this member and the leader, in both directions", "do not restart the leader")
	WritesBlocked = define("writes-blocked", Critical, "slow-member.md", "BallastCallsFail",
		"the leader refuses writes, or one takes 3 s or more",
		"remove that cause; writes then pass again by themselves", "do not restart all members: that does not remove the cause")
	Overloaded = define("overloaded", Critical, "overload.md", "BallastOverloaded BallastRequestsRefused",
		"a member keeps shedding calls or new connections, because it has no time for them",
		"slow down the busiest hosts, make them reuse a limited number of connections, or give the members more CPUs",
		"do not restart a member: the load would move to the next one, and every caller would connect again")
	Busy = define("busy", Note, "overload.md", "",
		"a member has begun to shed calls, or new connections wait for it",
		"check again in 30 s; if the member is still busy, treat it as overloaded", "do not restart a member")
	CallsWait = define("calls-wait", Warning, "slow-member.md", "BallastCallsWait",
		"calls of 0.5 s or more were open for 10 s of the last minute",
		"unless another finding names the cause, look for a bulk load, then check the members' processors, disks and network",
		"do not restart all members, and do not shorten the callers' timeouts")
	CallsFail = define("calls-fail", Warning, "slow-member.md", "BallastCallsFail",
		"calls failed through the cluster's fault for 10 s of the last minute",
		"unless another finding names the cause, read the callers' errors",
		"do not repeat a failed write under a new id: it may have taken effect")
	Panicked = define("panicked", Warning, "every-member-crashes.md", "BallastPanicked",
		"a bug has failed a call or paused background work in the last 15 minutes",
		"report the stack in its log, and install a repaired program",
		"do not expect help from a restart or another leader: the other members have the same bug")
	CallerFails = define("caller-fails", Warning, "caller-fails.md", "BallastCallerFails",
		"a caller's calls keep failing on their way in, or the caller keeps giving up before the answer",
		"repair that caller", "do not restart the member: that would not help the caller")
	AddressFails = define("address-fails", Warning, "caller-fails.md", "",
		"the doctor fails at an address that callers use; a note if it only cannot connect to a member's HTTP or Redis port",
		"if callers cannot connect either, check the name in DNS, the firewall and the load balancer",
		"do not restart the members: they cannot see these callers")
	Unwell = define("unwell", Warning, "slow-member.md", "BallastMemberUnwell",
		"a majority finds a member too slow to lead, or unable to read its history",
		"check its host; it may lead again as soon as it is well", "do not stop another voter before that")
	NotReplicating = define("not-replicating", Warning, "member-lost.md", "BallastMemberLost BallastLagging",
		"a voter has not answered the leader for 3 s, or lacks entries that are 10 s old",
		"check that it runs, that the leader can reach its member address, and that its disk takes writes",
		"do not stop another voter before it has caught up")
	NoSpare = define("no-spare", Warning, "member-lost.md", "BallastNoSpareVoter",
		"writes would stop without one of three or more voters",
		"remove that cause, or wait for the voters that start or catch up", "do not stop, upgrade or remove a needed voter before that")
	Alone = define("alone", Warning, "", "",
		"one voter, and no other member; only a note while an archiver is up to date",
		"to survive a failure, add two more members: ballast members add HOST:PORT, or with a plan as in docs/operating/one-host.md",
		"do not keep the archive on the member's own disk")
	TwoVoters = define("two-voters", Warning, "", "",
		"both voters are needed",
		"add a third: ballast members add HOST:PORT", "do not remove one of them: only one copy of the data would be left")
	EvenVoters = define("even-voters", Note, "", "",
		"four or more voters, an even number",
		"add one, or remove one while all are healthy", "do not remove one while another is down")
	ReplacementUnfinished = define("replacement-unfinished", Note, "member-lost.md", "",
		"the replaced member is still there",
		"unless this command is still running somewhere, run it again, and it continues where it stopped: ballast members replace",
		"do not wipe the disk of the old member before it has been removed")
	MembershipUnclear = define("membership-unclear", Warning, "", "BallastCondition",
		"the other members disagree with a member's data directory",
		"start the other members, and keep its data", "do not move its data away")
	LeaderStays = define("leader-stays", Note, "slow-member.md", "",
		"the leader is slow or should hand over, but another leader would not help, or no other voter can lead",
		"remove the cause that the message names", "do not restart the leader to force an election")
	PreferredLeaderWaits = define("preferred-leader-waits", Note, "", "",
		"the preferred leader does not lead",
		"wait, or remove the obstacle", "do not restart the leader to force an election")
)

// State and history.
var (
	TwoClusters = define("two-clusters", Critical, "", "",
		"members belong to different clusters",
		"check the addresses that you gave, and those in the members' configuration", "do not add a member of one cluster to the other")
	Disputed = define("disputed", Critical, "two-histories.md", "BallastTwoHistories",
		"a member has stopped writing, or keeps its log",
		"to learn what each choice loses, run on its host: "+runas.Remote("ballast cluster recover --config /etc/ballast/ballastd.toml"),
		"do not wipe or replace it before that")
	TwoHistories = define("two-histories", Critical, "two-histories.md", "",
		"members belong to different recovery epochs",
		"to learn what each choice loses, run on the hosts of the members with the lower epoch: "+
			runas.Remote("ballast cluster recover --config /etc/ballast/ballastd.toml"),
		"do not let callers reach the members with the lower epoch, and do not wipe their disks before the books have been compared")
	RolledBack = define("rolled-back", Warning, "two-histories.md", "BallastRolledBack",
		"a member came back on an older copy of its disk",
		"start it on its latest data, or replace it (docs/runbooks/disk-replaced.md)", "do not wipe the other members")
	DirectoryReplaced = define("directory-replaced", Critical, "disk-replaced.md", "BallastQuorumLost",
		"a member runs on a data directory that a newer one has replaced",
		"stop it, and start it on the newer data directory: look for another data_dir or volume that it has used",
		"do not delete either directory, and do not run ballast cluster recover while the newer one exists")
	DigestsDiffer = define("digests-differ", Critical, "diverged.md", "",
		"states differ at one log index",
		"find out which member is wrong: it reports that itself once a majority agrees on a state",
		"do not restart or remove any member before you know which one it is")
	Diverged = define("diverged", Critical, "diverged.md", "BallastDiverged",
		"a member's state differs from the majority's",
		"let it stop and restart by itself: it fetches a correct state from the others; then check the memory and disk of its host",
		"do not start it with an older copy of its data")
	OtherDiverged = define("other-diverged", Note, "diverged.md", "",
		"another member had a wrong state at the last checkpoint",
		"start that member again if it has stopped: it repairs itself", "do not start it with an older copy of its data")
	NoTruth = define("no-truth", Critical, "diverged.md", "BallastDiverged",
		"no state has a majority",
		"start the members that do not answer; if all answer, keep their logs and data, stop them, and check each disk: "+
			runas.Member("ballastd snapshot verify --data-dir DIR"),
		"do not wipe data, and do not remove members until one state has the majority: that could make a wrong state win")
	Blank = define("blank", Warning, "blank-member.md", "BallastBlank",
		"a member has no data, and waits to join or form its cluster; critical without a leader",
		"if it had data, look for its volume first; otherwise do what it says, and it goes on by itself",
		"do not give a new permit to a cluster that has existed: it would start empty")
	Starting = define("starting", Note, "slow-member.md", "",
		"a member loads or repairs its newest snapshot, or awaits its first trial write or leader",
		"wait: ballast status --watch shows the progress", "do not restart it, and do not stop another voter until it has finished")
	CatchingUp = define("catching-up", Note, "slow-member.md", "BallastLagging",
		"a member is behind",
		"wait: ballast status --watch shows the progress", "do not restart it, and do not stop another voter until it has finished")
	Stopping = define("stopping", Note, "", "",
		"a member shuts down",
		"wait until it has stopped, then start it again unless something else does", "do not kill it: it is still finishing its work")
	HistoryCopies = define("history-copies", Warning, "history-missing.md", "BallastHistoryCopies BallastHistoryAtRisk",
		"a member lacks history; critical with one copy",
		"wait: ballast status --watch shows the progress", "do not replace another disk or member until the copy is complete")
	HistoryLost = define("history-lost", Critical, "history-missing.md", "BallastHistoryAtRisk",
		"no answering member has some entries",
		"start the members that are down; otherwise run ballast history fill with an archive or a backup; "+
			"if no copy is left, see ballast history accept-loss", "do not delete any disk, archive or backup: it may have the only copy")
	IndexFailing = define("index-failing", Warning, "", "BallastCondition",
		"a member cannot write its index of the history",
		"check the owner, the mode and the free space of derived/index and derived/holds in its data directory; the member retries every second",
		"do not stop the other members: if this one leads, it needs them for writes with callers' own ids")
	IndexBehind = define("index-behind", Note, "", "",
		"a member rebuilds that index",
		"wait: a call that needs the missing part is answered by another member, or retried",
		"do not remove anything in derived: the rebuild would begin again")
	IndexUncached = define("index-uncached", Warning, "memory-low.md", "BallastCondition",
		"the leader's look-ups of operation ids keep waiting for the disk",
		"give the voters more memory, use UUIDv7 as ids, or set a retention",
		"do not restart the member or move the lead: the next leader's cache is cold too")
	RenewalsBehind = define("renewals-behind", Note, "", "",
		"the cluster writes the renewals that it has missed",
		"wait: lists, exports and reports answer again when that is done",
		"do not restart a member: that would only take longer")
	LedgerFilling = define("ledger-filling", Warning, "", "",
		"one of a ledger's own accounts has used a tenth of its 64 bits; critical at three quarters",
		"lower very large allowances, or move the customers to a new ledger with a smaller scale",
		"do not wait for grants to expire: what expires or is used never gives room back")
	RestoreUnfinished = define("restore-unfinished", Warning, "restore-from-backup.md", "BallastWorkersWait",
		"top-ups and events wait, because a restore or a recovery of the cluster is unfinished",
		"run ballast cluster finish-restore",
		"do not renew tokens or start callers before that: entries and card payments may be missing")
	WorkersWait = define("workers-wait", Note, "restore-from-backup.md", "BallastWorkersWait",
		"top-ups and events wait, because the cluster was restored under another id",
		"if it replaces the old cluster, its restore is unfinished: run ballast cluster finish-restore. "+
			"A split or a staging copy ends with ballast token confirm --allow-workers",
		"do not allow the workers in a copy whose workers reach real cards or receivers")
	TokensOff = define("tokens-off", Warning, "restore-from-backup.md", "",
		"all tokens are still off after a restore, so their callers are refused",
		"run ballast token confirm NAME for each token that was not revoked after the restored moment; renew or revoke the others",
		"do not confirm production's tokens in a staging copy: create new ones")
	PricedTopUpsWait = define("priced-top-ups-wait", Warning, "", "BallastCondition",
		"a top-up with a price is due, and no worker has asked for such top-ups in the last minute",
		"run ballast topup worker, or let your own worker charge the price and lease with priced",
		"do not set priced in a worker that charges the amount: the card would be charged the credits")
	ExpirySuspended = define("expiry-suspended", Note, "", "",
		"journal_retention_time is suspended, because the cluster was restored under another id",
		"to let old entries expire, set journal_retention_time again",
		"do not allow workers while you need the old entries: that also ends the suspension")
	LostNumbers = define("lost-numbers", Note, "restore-from-backup.md", "BallastLostNumbers",
		"a reversal or a chargeback was refused in the last hour, because a lost history may have had its sequence number too",
		"let that caller refund by the operation's id, or add made_by to its call",
		"do not repeat the call with the made_by of whatever entry has that number: the money could go to another customer")
	ErasureOverdue = define("erasure-overdue", Warning, "", "BallastCondition",
		"a member still has erased values of labels in its files, an hour after it should have removed them",
		"read the member's log, which says why. It needs a leader, and disk space for a whole snapshot. "+
			"With boltdb, it also needs space for a copy of its raft log",
		"do not delete any of its files by hand")
)

// Disks, memory and the network.
var (
	DiskNotWritable = define("disk-not-writable", Critical, "disk-replaced.md", "BallastDiskNotWritable",
		"a trial write failed or did not return",
		"check the disk of its host (dmesg, df -h, mount), and replace it if it is failing",
		"do not restart the member again and again, and do not wipe its data directory: what is still readable may be needed")
	DiskReadOnly = define("disk-read-only", Critical, "disk-replaced.md", "BallastDiskNotWritable",
		"the file system of the data directory is read-only",
		"find out why (dmesg, mount): after disk errors, stop the member, then repair the file system or replace the disk",
		"do not mount it for writing again before fsck has checked it, and do not wipe it: what is still readable may be needed")
	Damaged = define("damaged", Critical, "disk-replaced.md", "BallastDamaged",
		"the background check found damage on a member's disk",
		"check the disk and the memory of its host (smartctl, dmesg, a memory test); the member repairs what it can, and logs the details",
		"do not copy files from another member")
	LogIncomplete = define("log-incomplete", Critical, "damaged.md", "BallastQuorumLost",
		"a member cannot start, because its raft log is damaged and the other members have not made up for the loss",
		"start the members that are down; if there is still no leader, stop all members and run "+runas.Member("ballastd join-logs"),
		"do not delete or replace a data directory, and do not restore a backup before you have tried to join the logs")
	SnapshotIncomplete = define("snapshot-incomplete", Critical, "damaged.md", "BallastQuorumLost",
		"a member cannot start, because no member that answers has a good copy of a part of its snapshot",
		"start the members that are down; if all of them answer, restore the archive or a backup",
		"do not delete a data directory, and do not stop a member that still serves: its memory may have the only good copy")
	SnapshotUnreadable = define("snapshot-unreadable", Warning, "disk-replaced.md", "BallastCondition",
		"the leader cannot read its latest snapshot",
		"check the disk of its host (dmesg, smartctl)", "do not copy files from another member")
	SnapshotsFail = define("snapshots-fail", Warning, "snapshots.md", "BallastSnapshotsFail",
		"a member's last two snapshots have failed; the alert counts three in 30 minutes",
		"remove that cause, then run ballast snapshot take", "do not delete anything in the data directory: the member needs its log")
	SnapshotRefused = define("snapshot-refused", Warning, "snapshots.md", "BallastCondition",
		"a member needs the leader's snapshot, but lacks the memory or the disk space for it, or could not load it",
		"remove that cause; the leader keeps offering its snapshot",
		"do not stop another voter before it has caught up, and do not wipe it: it would need the same snapshot")
	DiskSlow = define("disk-slow", Warning, "slow-member.md", "BallastSlowLogWrites",
		"the median trial write took 25 ms; critical at 250 ms; a note at 5 ms and four times the others'",
		"find out what else uses the disk (iostat -x 1), and whether it is failing (dmesg, smartctl); if this member leads, "+
			"run ballast leader transfer: no call fails", "do not wipe it to make it faster, and do not raise heartbeat_timeout to hide it")
	DiskFillsUp = define("disk-fills-up", Warning, "disk-full.md", "BallastDiskFillsUp",
		"history will fill the disk within 30 days",
		"enlarge the disk, or let old entries expire (docs/operating/retention.md)",
		"do not wait until it is low: all members' disks grow alike, so writes stop then")
	DiskLow = define("disk-low", Warning, "disk-full.md", "BallastDiskLow",
		"the disk is low; critical if it is tight or full",
		"enlarge that disk, or free space on it outside the data directory (journalctl --vacuum-size, old packages and dumps); "+
			"the member then recovers by itself", "do not delete anything in the data directory, not even the reserve, and do not set disk_low to 0")
	MemoryLow = define("memory-low", Warning, "memory-low.md", "BallastMemoryLow BallastMemoryShort",
		"a member's memory has no room for new accounts; critical if it is tight or full",
		"raise MemoryMax and MemoryHigh of its unit, or the container's limit; it then recovers by itself",
		"do not restart the other members in the meantime, and do not delete anything in the data directory")
	InodesLow = define("inodes-low", Warning, "limits.md", "BallastResourceLow",
		"the file system has few inodes left; critical if they are tight",
		"delete small files outside the data directory (df -i, du --inodes), or enlarge the file system",
		"do not delete anything in the data directory")
	QuotaExceeded = define("quota-exceeded", Critical, "limits.md", "BallastResourceLow",
		"writes wait because a disk quota is used up",
		"raise the quota of the member's user; the member then recovers by itself", "do not delete anything in the data directory")
	OpenFilesLow = define("open-files-low", Warning, "limits.md", "BallastResourceLow",
		"a member can open few more files; critical if they are tight",
		"raise that limit; a new LimitNOFILE needs a restart", "do not replace its disk or wipe it: the data is intact")
	ThreadsLow = define("threads-low", Warning, "limits.md", "BallastResourceLow",
		"a member can start few more threads; critical if they are tight",
		"raise TasksMax or LimitNPROC of its unit, or the container's limit of processes, and check whether its disk is slow",
		"do not wait: the member exits if it cannot start a thread")
	ConnectionsFull = define("connections-full", Warning, "limits.md", "BallastResourceLow BallastConnectionsRefused",
		"a port has closed connections in the last minute, because it was at its limit",
		"find the host that keeps so many (ss -tn) and make its pools smaller; if the limit is below 4,096, raise LimitNOFILE",
		"do not restart the member only to drop them: they would come back")
	Unreachable = define("unreachable", Warning, "slow-member.md", "BallastNoSpareVoter",
		"a member cannot reach another; critical if one of them leads",
		"check the network, the firewall and the certificates for connections between the two",
		"do not restart either of them while both run: that would cut the connections that still work")
	CannotForward = define("cannot-forward", Warning, "slow-member.md", "BallastCondition",
		"a member gets no answer at its leader's client address, so it cannot pass calls on",
		"check the network and the firewall", "do not restart it")
	SlowWay = define("slow-way", Note, "slow-member.md", "",
		"connecting takes half a second or longer",
		"check the network between the two, and the load of both hosts", "do not raise heartbeat_timeout to hide it")
	DistantLeader = define("distant-leader", Note, "slow-member.md", "",
		"a distant voter leads beside a near majority, and there is no preferred leader",
		"set preferred_leader to a near voter", "do not restart the leader to force an election: it may win the next one again")
	Moved = define("moved", Warning, "addresses.md", "BallastCondition",
		"the cluster still lists a member's old address; critical without a leader",
		"check again in a few seconds: the leader records the new addresses by itself",
		"do not remove it or run ballast cluster recover: its data is whole")
)

// Clocks.
var (
	ClockOff = define("clock-off", Warning, "clocks-jumped.md", "",
		"a member's clock is more than 2 s off the median",
		"correct the clock of its host, and check time synchronisation there (chronyc tracking, timedatectl); "+
			"log time follows the median, so no harm is done yet", "do not set the other clocks to match it, and do not change log time")
	ClocksDisagree = define("clocks-disagree", Critical, "clocks-jumped.md", "",
		"no majority of the clocks is within 2 s of their median",
		"correct the clocks of the hosts, the worst first: ballast clock show lists them",
		"do not run ballast clock mend before a majority of the clocks agrees")
	CallerClock = define("caller-clock", Warning, "clocks-jumped.md", "",
		"this machine's clock is more than 10 s off the members'",
		"correct the clock of this machine: operations that are stamped with it may be refused as too early or too old",
		"do not change the members' clocks")
	LogTimeBehind = define("log-time-behind", Warning, "clocks-jumped.md", "",
		"log time is more than 2 s behind the voters' median",
		"if the clocks are wrong, correct them; if they are right, run ballast clock mend --forward",
		"do not correct it while a clock is wrong: holds that expire because of that stay expired")
	LogTimeAhead = define("log-time-ahead", Warning, "clocks-jumped.md", "",
		"log time is more than 2 s ahead of it",
		"nothing: log time runs at half speed until the clocks have caught up", "do not set clocks forward to match it")
	TestClock = define("test-clock", Note, "", "",
		"the cluster has a test clock, which stands still until it is advanced",
		"move it with ballast clock advance: nothing expires or renews by itself",
		"do not keep real money in this cluster: it can never follow real time")
)

const renewCertificate = "with a plan, run ballast cluster apply plan; in Kubernetes or Compose, read the log of ballast-certificates " +
	"or admin; otherwise run ballast certs renew --ca-dir ca FILE, copy the new file to the host, and rename it over the old one"

// Certificates and tokens.
var (
	CertificateEnding = define("certificate-ending", Warning, "certificate-ending.md", "BallastCertificateEnding",
		"a certificate expires within 60 days or a quarter of its life; critical within 7 days or a sixteenth, or if it is not valid yet",
		renewCertificate, "do not overwrite the file in place, do not turn TLS off, and do not set clocks back")
	HTTPCertificateEnding = define("http-certificate-ending", Warning, "certificate-ending.md", "BallastCondition",
		"`http_tls_certificate` expires soon, or has expired",
		"renew it with its issuer, and replace its files", "do not restart the member: it loads the files by itself")
	CertificateEnded = define("certificate-ended", Critical, "certificate-ending.md", "BallastCertificateEnding",
		"a certificate has expired",
		renewCertificate, "do not restart it before it has a new one: it could not connect to the others; do not turn TLS off or set clocks back")
	AuthorityEnding = define("authority-ending", Warning, "certificate-ending.md", "",
		"the authority's certificate expires within 90 days; critical within 30 days",
		"create another authority for the same cluster UUID, let all members trust both, then renew every certificate with the new one: "+
			"docs/operating/certificates.md; for an intermediate authority, have its issuer renew it instead",
		"do not replace the authority in one step: members with the old one and members with the new one would refuse each other")
	OwnCertificateEnding = define("own-certificate-ending", Warning, "certificate-ending.md", "",
		"your own certificate expires within 14 days",
		"renew it on the machine with the certificate authority: ballast certs renew --ca-dir ca FILE"+OrItsAuthority,
		"do not use somebody else's")
	CertificateFiles = define("certificate-files", Warning, "certificate-ending.md", "BallastCondition",
		"a member refuses its certificate files, or its next start would",
		"put the right files in place, then check them: "+runas.Remote("ballastd config check --config /etc/ballast/ballastd.toml"),
		"do not restart it before that")
	CertificateNames = define("certificate-names", Warning, "certificate-ending.md", "BallastCondition",
		"a certificate lacks a member's host, or has lost a name within the last day",
		"issue the certificate again with a --host for each name; if you dropped another name on purpose, the warning ends after a day",
		"do not wait until calls fail: open connections go on, and the next failover shuts those callers out")
	CertificatesNotLoaded = define("certificates-not-loaded", Note, "certificate-ending.md", "",
		"the files are newer than what the member uses",
		"wait 5 seconds",
		"do not assume that the new ones are in use before this message is gone")
	NotSecured = define("not-secured", Note, "", "",
		"the cluster runs without TLS",
		"for anything but development, use TLS: ballast cluster plan creates the certificates, see docs/operating/security.md",
		"do not forward the ports to other hosts")
	CallerCertificateEnding = define("caller-certificate-ending", Warning, "certificate-ending.md", "BallastCallerCertificateEnding",
		"a caller's certificate has less than 14 days and less than a quarter of its life left, or has expired",
		"renew it: ballast certs renew --ca-dir ca FILE; if the caller has the new file already, restart the caller"+OrItsAuthority,
		"do not wait until calls fail: open connections go on, and the next failover shuts the caller out")
	TokenEnding = define("token-ending", Warning, "certificate-ending.md", "BallastTokenEnding",
		"a token expires soon; critical within a day",
		"give all its callers the new secret", "do not revoke it while a caller needs it")
)

// Configuration and versions.
var (
	Drift = define("drift", Warning, "bad-configuration.md", "",
		"the configuration differs from that of the last good run",
		"if that was a mistake, restore the old value and restart the member; if it was intended, the next start accepts it as good",
		"do not make the same change on other members before this one has proved to run well with it")
	ConfigurationRefused = define("configuration-refused", Warning, "bad-configuration.md", "",
		"the next start would refuse the configuration as it is",
		"correct the file, then check it: "+runas.Remote("ballastd config check --config /etc/ballast/ballastd.toml"),
		"do not restart it before that: it would stay down, with exit code 78")
	ConfigurationPending = define("configuration-pending", Note, "bad-configuration.md", "",
		"the configuration has changed since the start",
		"restart it when all other members are healthy, then check again", "do not restart two members at a time")
	ConfiguredUnlike = define("configured-unlike", Warning, "bad-configuration.md", "BallastAccessDiffers",
		"`heartbeat_timeout`, `election_timeout`, the login or `withdrawn_certificates` differ between members",
		"set the same value on every member, and restart one at a time",
		"do not simply use the shortest value: every stall could cause an election")
	ProgramsDiffer = define("programs-differ", Note, "", "",
		"members run different versions",
		"finish the upgrade: ballast cluster upgrade --to VERSION continues where it stopped",
		"do not raise the cluster version before that, and do not leave the cluster like this for long")
	VersionNotServed = define("version-not-served", Critical, "version-not-served.md", "BallastVersionNotServed",
		"the cluster version is so old that every operation is refused",
		"read the notes on upgrading, then run "+feature.RaiseCommand,
		"do not restart members or restore again: the version is a part of the data")
	VersionBehind = define("version-behind", Note, "", "",
		"all programs understand a newer cluster version",
		"ballast cluster raise-version, once the new program has proved itself",
		"do not raise it while you may still want to go back to the old program: it cannot be lowered")
	FormatsDiffer = define("formats-differ", Note, "", "",
		"the programs write different versions of a format",
		"finish the upgrade", "do not run an older program on data that a newer one has written")
)

// Workers.
var (
	WorkerDown = define("worker-down", Warning, "worker-down.md", "BallastWorkerDown BallastWorkerFailing",
		"a worker has no active process",
		"its standby should take over within a minute; if not, see the standby's log", "do not reset it: it continues where it stopped")
	WorkerBehind = define("worker-behind", Warning, "worker-down.md", "BallastWorkerBehind BallastWorkerFailing",
		"a worker fails, or is 5 minutes behind",
		"check its log and what it sends to", "do not reset it, unless its error says so: it keeps trying by itself")
	SinkNameTaken = define("sink-name-taken", Warning, "worker-down.md", "BallastCondition",
		"a sink's process has exited in the last 10 minutes, because a running process with another target or filter holds its name",
		"give each receiver its own --name; if you are changing the target or the filter, restart all processes with the change",
		"do not stop the running process to make room: its own receiver would then miss events")
	WorkerVersion = define("worker-version", Warning, "worker-down.md", "",
		"a worker's release is not the leader's",
		"finish the upgrade with ballast cluster upgrade", "do not raise the cluster version before that")
	WorkerCertificateEnding = define("worker-certificate-ending", Warning, "certificate-ending.md", "BallastWorkerCertificateEnding",
		"a worker's certificate expires within 60 days and a quarter of its life",
		renewCertificate+OrItsAuthority, "do not change the name in it")
	SinkSilent = define("sink-silent", Warning, "", "",
		"a sink named with `--sink` does not answer",
		"start it again with the same command: it continues where it stopped", "do not delete it or create its tables again: nothing is lost")
	SinkBehind = define("sink-behind", Warning, "", "",
		"the sink waits for its destination, is 100,000 entries behind, or has heard nothing from the cluster for a minute",
		"check its log and what it sends to: it keeps trying by itself",
		"do not move its position, which skips entries, and do not close books that are based on its tables before it has caught up")
	SinkFailedEvents = define("sink-failed-events", Warning, "", "",
		"a webhook sink has given up events",
		"repair the receiver, then run ballast sink resend", "do not wait until their entries expire")
	ArchiveSilent = define("archive-silent", Warning, "archive-behind.md", "BallastWorkerDown",
		"an archiver named with `--archive` does not answer",
		"start it again with the same command: it continues where the archive ends",
		"do not wait: once the members have dropped their log, the archive has a gap")
	ArchiveBehind = define("archive-behind", Warning, "archive-behind.md", "BallastWorkerBehind BallastWorkerFailing",
		"the archive is more than a minute behind, or an upload fails",
		"check the store and the archiver's log", "do not do risky work on the cluster before it has caught up")
	ArchivePredecessor = define("archive-predecessor", Critical, "restore-from-backup.md", "BallastArchivePredecessor",
		"the archive has a cluster that ended before this one began, so this one may have replaced it without its data",
		"if that cluster was lost, stop the callers, back up this cluster, make its members blank, "+
			"and restore the archive with --history and that history's name; "+
			"if this cluster is intended, give its archiver another target or, if the ids differ, --share-with and that name",
		"do not delete anything from the target: it may have the only copy of your customers' balances")
	ArchiveGap = define("archive-gap", Warning, "archive-behind.md", "BallastArchiveGap",
		"the archive got a gap within the last day",
		"see ballast archive list; if such outages may recur, raise log_retention_time and log_retention_bytes",
		"do not count on a restore to a moment in the gap")
	NoBackup = define("no-backup", Note, "", "",
		"a planned cluster has no archiver, and no member's audit log has a backup",
		"add an archive to the plan (docs/operating/deployment.md), or run ballast backup FILE every day",
		"do not rely on the members alone: one mistake can reach all of them")
	ArchiveUnverified = define("archive-unverified", Warning, "archive-behind.md", "BallastArchiveUnverified",
		"the archive has had no good trial restore for 50 hours",
		"run ballast archive verify, and schedule it daily", "do not rely on an archive that was not tried")
	ArchiveUnconditional = define("archive-unconditional", Note, "archive-behind.md", "",
		"the archive's store ignores conditional writes",
		"prefer a store that honours If-None-Match, or turn on its versioning", "do not let other programs write below the target")
)

// Trends, which only Prometheus detects.
var (
	_ = define("not-monitored", Critical, "quorum-lost.md", "BallastNoMembers",
		"Prometheus has no member among its targets",
		"run ballast status; if the members run, repair the job or the service discovery of Prometheus",
		"do not silence the alert: no other alert can fire meanwhile")
	_ = define("leader-changes", Warning, "leader-lost.md", "BallastLeaderChanges",
		"there were more than three elections in 15 minutes",
		"search the members' logs for the word unwell", "do not raise heartbeat_timeout to hide it")
	_ = define("restarts", Warning, "bad-configuration.md", "BallastRestarts",
		"a member has started more than twice in 30 minutes",
		"read its log: journalctl -u ballastd"+ifCrashing, "do not wipe its data directory")
	_ = define("volume-replaced", Note, "blank-member.md", "BallastVolumeReplaced",
		"a member joined again on an empty volume within the last hour",
		"find out why its volume was lost", "do not start a member on the old volume")
	_ = define("worker-alone", Warning, "worker-down.md", "BallastWorkerAlone",
		"a worker has lost its usual standby",
		"start the standby again", "do not stop the active process meanwhile")
)
