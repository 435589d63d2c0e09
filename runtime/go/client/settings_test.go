package client

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSettingsHaveTheOrderOfKonor(t *testing.T) {
	home := t.TempDir()
	for _, name := range []string{"URL", "API_KEY", "API_KEY_FILE", "CONTEXT"} {
		t.Setenv("KONOR_"+name, "")
	}
	t.Setenv("NODE_EXTRA_CA_CERTS", "")
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("KONOR_DATA", home)
	write := func(name, text string) string {
		file := filepath.Join(home, name)
		expect(t, []error{os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)}, nil, nil)
		return file
	}
	resolves := func(settings Settings, url, key string) {
		t.Helper()
		config, err := settings.Resolve()
		expect(t, []any{config.URL, config.APIKey, err}, any(url), any(key), nil)
	}
	write("admin.key", "first\n")
	resolves(Settings{}, defaultURL, "")
	expect(t, []error{os.Unsetenv("KONOR_API_KEY"), os.Unsetenv("KONOR_API_KEY_FILE")}, nil, nil)
	resolves(Settings{}, defaultURL, "first")
	resolves(Settings{URL: "https://far.example"}, "https://far.example", "")

	prod := map[string]string{"url": "https://prod.example", "apiKeyFile": write("prod.key", "saved\n")}
	saved, _ := json.Marshal(map[string]any{"current": "prod", "contexts": map[string]any{"prod": prod}})
	write("konor/contexts.json", string(saved))
	resolves(Settings{}, "https://prod.example", "saved")
	resolves(Settings{URL: "https://far.example,https://prod.example/"}, "https://prod.example/", "saved")
	resolves(Settings{URL: defaultURL}, defaultURL, "first")
	for _, name := range []string{"", "prod"} {
		config, err := Settings{Context: name, URL: "https://far.example"}.Resolve()
		if config.APIKey != "" || err == nil || !strings.Contains(err.Error(), "only to https://prod.example") {
			t.Fatalf("got the key %q and %v", config.APIKey, err)
		}
	}
	t.Setenv("KONOR_URL", "https://variable.example")
	t.Setenv("KONOR_API_KEY", "variable")
	resolves(Settings{}, "https://variable.example", "variable")
	resolves(Settings{Context: "prod"}, "https://prod.example", "saved")
	resolves(Settings{Context: "prod", URL: "https://given.example", APIKey: "given"}, "https://given.example", "given")

	for _, wrong := range []Settings{{Context: "other"}, {APIKeyFile: testKey}} {
		if _, err := wrong.Resolve(); err == nil || strings.Contains(err.Error(), testKey) {
			t.Fatalf("got %v", err)
		}
	}
}
