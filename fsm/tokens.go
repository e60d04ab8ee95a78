package fsm

import (
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/tokens"
)

// changeTokens applies a proposal about tokens.
func (s *state) changeTokens(index uint64, p *proposal.Proposal) error {
	switch p.Kind {
	case proposal.KindConfirmToken:
		return s.tokens.Confirm(index, p.Token.Name, p.Token.Cluster)
	case proposal.KindRenewToken:
		return s.tokens.Renew(index, p.Token, p.OldExpires)
	case proposal.KindRemoveToken:
		return s.tokens.Remove(index, p.Token.Name)
	}
	return s.tokens.Add(index, p.Token, MaxTokens(s.version()))
}

// MaxTokens returns how many tokens a cluster with this version may have.
func MaxTokens(version uint32) int {
	if version < proposal.Version3 {
		return tokens.MaxTokensBefore3
	}
	return tokens.MaxTokens
}

// Tokens returns all tokens.
func (f *FSM) Tokens() []tokens.Token {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.tokens.All()
}

// TokenSecrets returns all tokens, and the secrets that they have replaced.
func (f *FSM) TokenSecrets() []tokens.Token {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.tokens.Secrets()
}

// TokenCount returns how many tokens and replaced secrets there are.
func (f *FSM) TokenCount() int {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.tokens.Count()
}

// TokenNamed returns the token with this name.
func (f *FSM) TokenNamed(name string) (tokens.Token, bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.tokens.ByName(name)
}

// Token returns the token whose secret has this hash.
func (f *FSM) Token(hash [32]byte) (tokens.Token, bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.tokens.ByHash(hash)
}
