package daemon

// Setting is the phrase by which error messages refer to a setting, such as "token file".
type Setting string

// The settings whose errors do not name their flags.
const (
	SettingName      Setting = "name"
	SettingProfile   Setting = "unknown profile"
	SettingBootstrap Setting = "bootstrap join at"
	SettingTokenFile Setting = "token file"
	SettingCert      Setting = "TLS certificate"
	SettingKey       Setting = "TLS key"
	SettingCA        Setting = "CA file"
	SettingCAKey     Setting = "CA key file"
)

func (s Setting) with(value string) string { return string(s) + " " + value }

// SettingError is an error that was caused by the settings in Names. The public package peer uses
// Names to reword the message for Go programs: it replaces a phrase such as "token file" with the
// name of the matching field of its Config.
type SettingError struct {
	Names []Setting
	Err   error
}

// Blame marks err as caused by the named settings. It returns nil if err is nil.
func Blame(err error, names ...Setting) error {
	if err == nil {
		return nil
	}
	return &SettingError{names, err}
}

func (e *SettingError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *SettingError) Unwrap() error { return e.Err }
