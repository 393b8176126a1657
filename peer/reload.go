package peer

// Reload reads Config.TokenFile and the TLS files again, while the peer stays in its group. Calls
// and gossip use the new tokens at once. New connections use the new certificates, and open ones
// continue. A peer with Config.TLSCAKey makes itself a new certificate.
//
// If the tokens or the certificates cannot be read, Reload returns an error, and the old ones of
// that kind stay in use.
//
// A peer sends the first token in its file and accepts all. So a group rotates its token in three
// steps: append the new token, move it to the first line, and remove the old one. Call Reload at all
// members after each step. A new CA takes the same steps in Config.TLSCA, and the second step also
// replaces the certificates.
func (p *Peer) Reload() error {
	if err := p.security.Reload(p.log); err != nil {
		return rewriteForConfig(p.inner.Name(), err)
	}
	return nil
}
