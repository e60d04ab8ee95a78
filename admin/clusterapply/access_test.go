package clusterapply

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/pki"
)

func withdrawing(ids string) string { return "withdrawn_certificates = '" + ids + "'" }

// anna withdraws an operator's certificate.
var anna = sharing(withdrawing("operator/anna"))

const toAll = "1 gets ballastd.toml; 2 gets ballastd.toml; 3 gets ballastd.toml"

func TestAWithdrawal(t *testing.T) {
	const withoutSecond = "1 gets ballastd.toml; 3 gets ballastd.toml"
	edited := func(w *world) {
		m := w.host(2)
		m.facts.Refusal = "ballastd.toml was written on this host"
		m.files[clusterplan.ConfigFile] = append([]byte("oidc_writer_groups = 'few'\n"+withdrawing("operator/bob")+"\n"),
			m.files[clusterplan.ConfigFile]...)
	}
	tell(t,
		story{name: "comes first", given: anna, events: toAll + "; 2 reload; 3 reload; 1 reload"},
		story{name: "passes a host that is down", given: and(anna, dead(2)), events: withoutSecond, fails: "only the urgent steps were done"},
		story{
			name: "takes leadership from a member that it cannot reach", given: and(anna, failing(1, "ssh")), fails: "ssh has failed",
			events: "2 gets ballastd.toml; 3 gets ballastd.toml; n-2 leads", says: "n-1 runs without the withdrawal",
		},
		story{
			name: "or that has failed to take it", given: and(anna, failing(1, "Amend"), dead(3)), fails: "no route",
			events: "2 gets ballastd.toml; n-2 leads",
		},
		story{
			name: "gives advice on ssh once", events: withoutSecond, fails: sshAdvice, says: "can be done: refused\n[1/1]",
			given: and(anna, func(w *world) { w.host(2).fails["ssh"] = loginError{errors.New("refused")} }),
		},
		story{name: "passes a failed check", given: and(anna, failing(2, addressOf(1)+":7411")), events: toAll, fails: "7411 has failed"},
		story{name: "passes a host that records no revision", given: and(anna, failing(2, "Stamp")), events: toAll, fails: "Stamp has failed"},
		story{
			name: "passes a host that fails", given: and(anna, failing(2, "Amend"), failing(2, "Install")),
			events: withoutSecond, says: "n-2 lacks this change", fails: "Install has failed",
		},
		story{
			name: "is only added to an edited file", given: and(edited, sharing(withdrawing("operator/anna"), "log_level = 'warn'")),
			events: toAll, fails: "was written on this host",
			then: func(t *testing.T, w *world) {
				config := w.host(2).installed().Config()
				wantText(t, []string{config["withdrawn_certificates"], config["log_level"], config["oidc_writer_groups"]},
					"[operator/bob,operator/anna  few]")
			},
		},
		story{
			name: "reaches a member whose file was moved away", events: "1 gets ballastd.toml; 2 gets ballastd.toml", fails: "no route",
			given: and(anna, dead(3), func(w *world) { delete(w.host(2).files, clusterplan.ConfigFile) }),
			then:  func(t *testing.T, w *world) { wantText(t, w.host(2).installed().Config(), "tls_key") },
		},
		story{
			name: "reaches no member of another cluster", events: withoutSecond, fails: "was written on this host",
			given: and(anna, edited, func(w *world) {
				w.host(2).files[certificateFile], w.host(2).facts.Revision = []byte(newWorld(w.t, 3).read("n-2/member.crt")), ""
			}),
			then: func(t *testing.T, w *world) {
				if revision := w.host(2).facts.Revision; revision != "" {
					t.Errorf("the other cluster's host has the revision %q", revision)
				}
			},
		},
		story{name: "is lifted only with consent", given: and(anna, applied, sharing("")), fails: "--readmit operator/anna"},
		story{
			name: "is lifted with consent", events: "2 reload; 3 reload; 1 reload",
			given: and(anna, applied, sharing(""), func(w *world) { w.options.Readmit = []string{"operator/anna"} }),
		},
		story{name: "of the plan's operator is refused", given: sharing(withdrawing("operator/operator")), fails: "still uses it"},
		story{name: "of a planned member is refused", given: sharing(withdrawing("member/n-2")), fails: "still uses it"},
		story{name: "of a running member is refused", given: and(sharing(withdrawing("member/n-2")), failing(2, "ssh")), fails: "still runs"},
		story{name: "of a dead member", given: and(sharing(withdrawing("member/n-2")), dead(2)), events: withoutSecond, fails: "no route"},
		story{
			name: "of a worker follows its new certificate", workers: topUps("https://a.example"),
			given:  and(sharing(withdrawing("worker/n-3")), dead(2)),
			events: "3 gets workers/worker.crt workers/worker.key; " + withoutSecond, fails: "no route",
			then: func(t *testing.T, w *world) { wantText(t, w.host(3).workerName("workers"), "worker/n-3-2") },
		},
	)
}

// reissue gives a member a new certificate from the plan's authority.
func reissue(w *world) {
	w.t.Helper()
	pair, err := pki.Read(pki.Paths(filepath.Join(w.dir, "authority"), "ca"))
	must(w.t, err)
	authority, err := pki.LoadAuthority(pair)
	must(w.t, err)
	pair, err = pki.Read(pki.Paths(filepath.Join(w.dir, "n-1"), "member"))
	must(w.t, err)
	pair, err = authority.Renew(pair, pki.DefaultLife, time.Now())
	must(w.t, err)
	w.write("n-1/member.crt", string(pair.Certificate))
}

// nextAuthority puts a new authority into the plan, and returns its certificate.
func nextAuthority(w *world) string {
	w.t.Helper()
	plan, err := clusterplan.Read(w.dir)
	must(w.t, err)
	authority, err := pki.NewAuthority(plan.ClusterID, pki.DefaultAuthorityLife, time.Now())
	must(w.t, err)
	w.write("authority/ca.crt", string(authority.Pair().Certificate))
	w.write("authority/ca.key", string(authority.Pair().Key))
	return string(authority.Pair().Certificate)
}

func trust(w *world, authorities string) {
	for _, folder := range []string{"operator", "n-1", "n-2", "n-3"} {
		w.write(folder+"/ca.crt", authorities)
	}
}

func trustBoth(w *world) { trust(w, w.read("operator/ca.crt")+nextAuthority(w)) }

func TestWhileAHostIsDown(t *testing.T) {
	const renewed = "1 gets member.crt member.key"
	web := func(content string) func(*world) {
		return func(w *world) {
			w.write("files/http.crt", content)
			w.write("files/scripts.toml", content)
			w.share("http_tls_certificate = '/etc/ballast/files/http.crt'")
		}
	}
	tell(t,
		story{
			name: "a setting that needs no restart is delivered", given: and(dead(2), sharing("log_level = 'warn'", needsRestart)),
			events: "1 gets ballastd.toml; 3 gets ballastd.toml", fails: "no route",
			then: func(t *testing.T, w *world) {
				config := w.host(1).installed().Config()
				wantText(t, []string{config["log_level"], config["disk_low"]}, "[warn ]")
			},
		},
		story{
			name: "unless another check fails", given: and(dead(2), sharing("log_level = 'warn'", "log_levle = 'warn'")),
			fails: "does not know the key",
		},
		story{name: "no member is restarted", given: and(dead(2), sharing(needsRestart)), fails: "no route"},
		story{
			name: "a file that is read again is delivered", given: and(web("old"), applied, web("new"), dead(2)),
			events: "1 gets files/http.crt; 3 gets files/http.crt", fails: "no route",
		},
		story{name: "a renewed certificate is delivered", given: and(dead(2), reissue), events: renewed, fails: "no route"},
		story{
			name: "a worker's renewed certificate too", workers: topUps("https://a.example"), given: and(dead(2), later(9)), fails: "no route",
			events: "3 gets workers/worker.crt workers/worker.key; " + renewed + "; 3 gets member.crt member.key",
		},
		story{
			name: "expired certificates pass a failed check too", given: and(dead(2), later(13), sharing("log_levle = 'warn'")),
			events: renewed + "; 3 gets member.crt member.key", fails: "no route",
		},
		story{name: "the authority stays", given: and(dead(2), trustBoth), fails: "no route"},
		story{
			name: "even among the shared files", fails: "no route",
			given: func(w *world) {
				w.write("files/ca.crt", "old")
				w.write("n-1/ballastd.toml", strings.Replace(w.read("n-1/ballastd.toml"), "tls/ca.crt", "files/ca.crt", 1))
				w.mustApply()
				w.write("files/ca.crt", "new")
				w.host(2).die()
			},
		},
		story{name: "and no certificate of the next one is delivered", given: and(trustBoth, applied, dead(2), reissue), fails: "no route"},
		story{
			name: "nor one that the members do not trust", workers: topUps("https://a.example"), fails: "no route",
			given: and(dead(2), trustBoth, sharing(withdrawing("worker/n-3"))), events: "1 gets ballastd.toml; 3 gets ballastd.toml",
			says: "n-3/workers/worker.crt cannot be installed, because the members do not trust its authority yet",
		},
		story{name: "the membership stays", given: and(dead(2), planning(1, 2, 3, 4)), fails: "no route"},
		story{
			name: "a worker keeps its settings", workers: topUps("https://a.example"), fails: "no route",
			given: and(dead(2), func(w *world) { w.replan(topUps("https://b.example")) }),
		},
	)
}

func TestAnAuthorityIsReplacedOnlyInSteps(t *testing.T) {
	tell(t,
		story{name: "first both are trusted", given: trustBoth, events: "2 reload; 3 reload; 1 reload"},
		story{name: "then certificates change", given: and(trustBoth, applied, reissue), events: "1 reload"},
		story{name: "but not at once", given: and(trustBoth, reissue), fails: "would not trust the certificate of the planned n-1"},
		story{
			name: "and each names its host", fails: "does not name its host",
			given: func(w *world) { w.write("n-1/member.crt", w.read("n-2/member.crt")) },
		},
	)
}

func TestANewSharedHost(t *testing.T) {
	shared := func(w *world) {
		must(w.t, failure(clusterplan.Write(clusterplan.Options{Out: w.dir, Now: time.Now(), SharedHosts: []string{"ballast.example.com"}})))
	}
	tell(t, story{name: "needs no restart", given: shared, events: "2 reload; 3 reload; 1 reload"}, story{
		name: "in the HTTP certificate", events: "2 start; 3 start; n-2 leads; 1 start", says: "on n-2 names ballast.example.com",
		given: func(w *world) {
			shared(w)
			w.write("files/http.crt", w.read("n-1/member.crt"))
			w.share("http_tls_certificate = '/etc/ballast/files/http.crt'")
		},
	})
}

func TestAnHTTPCertificateForAMembersNameCausesAWarning(t *testing.T) {
	tell(t, story{
		name: "once", events: "2 start; 3 start; n-2 leads; 1 start", says: "trust only ca.crt",
		given: func(w *world) {
			w.write("files/http.crt", w.read("n-1/member.crt"))
			w.share("http_tls_certificate = '/etc/ballast/files/http.crt'")
		},
	})
}
