package client

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const defaultURL = "http://127.0.0.1:7600"

// Settings are what the flags of `konor` are. The zero value leaves everything to the environment.
type Settings struct {
	URL        string
	APIKey     string
	APIKeyFile string
	CAFile     string
	// Context names an address and a key that `konor context set` has saved.
	Context string
}

type savedContext struct {
	URL        string
	APIKeyFile string
}

// Resolve fills in what is not given in the order of `konor`: a named context (KONOR_CONTEXT), the variables
// KONOR_URL, KONOR_API_KEY, KONOR_API_KEY_FILE and NODE_EXTRA_CA_CERTS, the current context, and last a
// central of this machine with its first key.
func (s Settings) Resolve() (Config, error) {
	named, current, err := readContexts(cmp.Or(s.Context, os.Getenv("KONOR_CONTEXT")))
	if err != nil {
		return Config{}, err
	}
	config := Config{URL: cmp.Or(s.URL, named.URL, os.Getenv("KONOR_URL"), current.URL, defaultURL)}
	if file := cmp.Or(s.CAFile, os.Getenv("NODE_EXTRA_CA_CERTS")); file != "" {
		if config.CA, err = os.ReadFile(file); err != nil {
			return Config{}, fmt.Errorf("cannot read the CA file: %w", err)
		}
	}
	config.APIKey = s.APIKey
	// The key of a context goes only to the URLs of that context.
	context := cmp.Or(named, current)
	shared := sharedURLs(config.URL, context.URL)
	file := s.APIKeyFile
	isOfContext := config.APIKey == "" && file == "" && context.APIKeyFile != ""
	hasVariable := cmp.Or(os.Getenv("KONOR_API_KEY"), os.Getenv("KONOR_API_KEY_FILE")) != ""
	if isOfContext && shared != "" && (named.URL != "" || !hasVariable) {
		config.URL, file = shared, context.APIKeyFile
	}
	if config.APIKey == "" && file == "" {
		config.APIKey = os.Getenv("KONOR_API_KEY")
		file = os.Getenv("KONOR_API_KEY_FILE")
	}
	if config.APIKey == "" && file != "" {
		config.APIKey, err = readKey(file)
	} else if config.APIKey == "" && isLocal(config.URL) && !hasEmptyKeyVariable() {
		// Where it is absent or not ours, central says that a key is missing.
		config.APIKey, _ = readKey(filepath.Join(dataFolder(), "admin.key"))
	}
	config.APIKey = strings.TrimSpace(config.APIKey)
	if err == nil && config.APIKey == "" && isOfContext && shared == "" {
		err = fmt.Errorf("the key of the context goes only to %s: select a context for %s, or set its API key",
			context.URL, config.URL)
	}
	return config, err
}

// hasEmptyKeyVariable detects a pipeline whose secret is missing. It must not act as root.
func hasEmptyKeyVariable() bool {
	return slices.Contains(os.Environ(), "KONOR_API_KEY=") || slices.Contains(os.Environ(), "KONOR_API_KEY_FILE=")
}

// sharedURLs returns those of the comma-separated urls that others has too. localhost is the same host as 127.0.0.1.
func sharedURLs(urls, others string) string {
	normal := func(text string) string {
		return strings.Replace(strings.TrimRight(strings.TrimSpace(text), "/"), "//localhost:", "//127.0.0.1:", 1)
	}
	return strings.Join(slices.DeleteFunc(strings.Split(urls, ","), func(one string) bool {
		return !slices.ContainsFunc(strings.Split(others, ","), func(other string) bool {
			return strings.EqualFold(normal(one), normal(other))
		})
	}), ",")
}

func readKey(file string) (string, error) {
	text, err := os.ReadFile(file)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		// The name stays out of the error: people put the key itself in its place.
		return "", fmt.Errorf("cannot read the API key file: %w", failed.Err)
	}
	return string(text), err
}

// readContexts gives the context of that name, or without a name the current one.
func readContexts(name string) (named, current savedContext, err error) {
	file := filepath.Join(cmp.Or(os.Getenv("XDG_CONFIG_HOME"), inHome(".config")), "konor", "contexts.json")
	var saved struct {
		Current  string
		Contexts map[string]savedContext
	}
	if text, err := os.ReadFile(file); err == nil {
		if err := json.Unmarshal(text, &saved); err != nil {
			return named, current, fmt.Errorf("cannot read %s (fix or delete it): %w", file, err)
		}
	}
	if name == "" {
		return named, saved.Contexts[saved.Current], nil
	}
	named, isKnown := saved.Contexts[name]
	if !isKnown {
		err = fmt.Errorf("context %q not found in %s", name, file)
	}
	return named, current, err
}

func isLocal(urls string) bool {
	for text := range strings.SplitSeq(urls, ",") {
		if address, ok := parseAddress(strings.TrimSpace(text)); !ok || !isLoopback(address) {
			return false
		}
	}
	return true
}

func dataFolder() string {
	usual := "/var/lib/konor"
	if os.Getuid() != 0 {
		usual = filepath.Join(cmp.Or(os.Getenv("XDG_DATA_HOME"), inHome(".local/share")), "konor")
	}
	return cmp.Or(os.Getenv("KONOR_DATA"), usual)
}

func inHome(path string) string {
	home, _ := os.UserHomeDir()
	return filepath.Join(cmp.Or(home, "/"), path)
}
