// Package login reads the settings of a login program, and runs its steps. See test/compatibility/clients/README.md.
package login

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"strings"
)

// Settings say how to connect and log in.
type Settings struct {
	Brokers   []string
	Ca        string
	Cert      string
	Key       string
	Mechanism string
	User      string
	Password  string
	Token     string
}

// Read parses the variable LOGIN.
func Read() Settings {
	var settings Settings
	if err := json.Unmarshal([]byte(os.Getenv("LOGIN")), &settings); err != nil {
		panic(err)
	}
	return settings
}

// TLS returns the settings of TLS connections.
func (settings Settings) TLS() *tls.Config {
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM([]byte(settings.Ca))
	config := &tls.Config{RootCAs: authorities}
	if settings.Cert != "" {
		certificate, err := tls.X509KeyPair([]byte(settings.Cert), []byte(settings.Key))
		if err != nil {
			panic(err)
		}
		config.Certificates = []tls.Certificate{certificate}
	}
	return config
}

// Run runs the steps in the arguments, and prints a line for each.
func Run(produce func(topic string) error, consume func(topic, group string) error) {
	for _, step := range os.Args[1:] {
		words := strings.Split(step, " ")
		var err error
		if words[0] == "produce" {
			err = produce(words[1])
		} else {
			err = consume(words[1], words[2])
		}
		if err == nil {
			fmt.Println("ok")
		} else {
			fmt.Println("failed", strings.ReplaceAll(err.Error(), "\n", " "))
		}
	}
}
