// SPDX-License-Identifier: Apache-2.0

package roster

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/sites"
)

func TestAPastedFingerprint(t *testing.T) {
	t.Parallel()
	asia := newMember(t, "asia")
	whole := FingerprintOf(asia.Certificate)
	short := sites.ShortFingerprint(whole)
	accept := func(text string) error {
		r := Roster{Members: map[string]Member{"asia": asia}}
		return r.Accept(eu(), "asia", text)
	}
	for _, text := range []string{short + ".", " " + short + "\r\n", `"` + whole + `",`, strings.ToUpper(short[:2] + ":" + short[2:])} {
		if err := accept(text); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
	for _, text := range []string{"", short[:31] + ".", short[:9] + "O" + short[10:], whole + "0", strings.Repeat(":", 40)} {
		if err := accept(text); !strings.Contains(fmt.Sprint(err), "this is not a fingerprint") {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, differs := errors.AsType[*MismatchError](accept(strings.Repeat("0", 32) + ".")); !differs {
		t.Error("another fingerprint is no mismatch")
	}
}

func TestAMemberThatClaimsAnothersCertificateDoesNotStayTheHolderOfItsName(t *testing.T) {
	t.Parallel()
	genuine := newMember(t, "asia")
	impostor := newMember(t, "asia")
	claimed := genuine
	claimed.Introducer = "mal"
	claimed.FirstKey = impostor.key()
	r := Roster{Self: Member{Name: "eu"}, Members: map[string]Member{"asia": claimed}}
	if err := r.Accept(eu(), "asia", FingerprintOf(genuine.Certificate)); err != nil {
		t.Fatal(err)
	}
	if got := r.Members["asia"].key(); got != genuine.key() {
		t.Errorf("the accepted holder has the key %s, want that of the accepted certificate, %s", got, genuine.key())
	}
}

func TestThePublisherOfAStreamIsARelationEvenAfterItsRemoval(t *testing.T) {
	t.Parallel()
	r := Roster{Members: map[string]Member{"asia": newMember(t, "asia")}}
	for _, name := range []string{"us", "asia", "mars", "asia"} {
		r.AddPublisher(eu(), name)
	}
	if _, err := r.Remove(eu(), "asia", nil); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(r.Publishers); got != "[asia us]" {
		t.Errorf("the publishers are %s", got)
	}
	relations := Relations{}
	r.AddRelations(relations)
	err := r.CheckInviter(Joining{Token: Token{Site: "asia"}}, relations)
	if _, isReserved := errors.AsType[*ReservedError](err); !isReserved {
		t.Errorf("an inviter that calls itself asia gets %v", err)
	}
}

// claim has the member asia name a certificate as its own, and returns the source of that introduction.
func claim(r *Roster, self Member) Source {
	p := r.Members["asia"].peer()
	from := Source{Name: p.Name, Key: p.Key, Certificate: p.PEM}
	r.Hear(eu(), from, Introductions{Self: self})
	return from
}

func TestAMemberCannotNameTheCertificateOfAnotherName(t *testing.T) {
	t.Parallel()
	asia := newMember(t, "asia")
	r := Roster{Self: Member{Name: "eu"}, Members: map[string]Member{"asia": asia}}
	self := asia
	self.Certificate = newMember(t, "us").Certificate
	notices := r.Hear(eu(), Source{Name: "asia"}, Introductions{Self: self})
	if r.Members["asia"].Certificate != asia.Certificate {
		t.Error("asia has the certificate of us")
	}
	if len(notices) != 1 || notices[0].Kind != Refused {
		t.Errorf("the notices are %+v", notices)
	}
}

func TestAnEarlierCertificateCannotTakeTheNameBack(t *testing.T) {
	t.Parallel()
	genuine := newMember(t, "asia")
	impostor := newMember(t, "asia")
	r := Roster{Self: Member{Name: "eu"}, Members: map[string]Member{"asia": impostor}} // It has joined with a token.
	earlier := claim(&r, genuine)
	if err := r.Accept(eu(), "asia", FingerprintOf(genuine.Certificate)); err != nil {
		t.Fatal(err)
	}
	r.Hear(eu(), earlier, Introductions{Self: impostor})
	if r.Members["asia"].Certificate != genuine.Certificate {
		t.Error("a late answer has replaced the accepted certificate")
	}
}

func TestAnInvitationKeepsOnlyAFirstKeyThatWasAccepted(t *testing.T) {
	t.Parallel()
	first := newMember(t, "asia")
	second := newMember(t, "asia")
	now := time.UnixMilli(1000)
	for introducer, want := range map[string]string{"": first.key(), "us": second.key()} {
		first.Introducer = introducer
		r := Roster{Self: Member{Name: "eu"}, Members: map[string]Member{"asia": first}}
		claim(&r, second)
		errInvite := r.Invite(Token{Secret: "s", Expires: 2000}, nil, now)
		_, errAdmit := r.AdmitSite(eu(), nil, JoinRequest{Secret: "s", Name: "asia"}, second.Certificate, now)
		if err := errors.Join(errInvite, errAdmit); err != nil {
			t.Fatal(err)
		}
		if got := r.Members["asia"].key(); got != want {
			t.Errorf("with the introducer %q, the key is %s, want %s", introducer, got, want)
		}
	}
}
