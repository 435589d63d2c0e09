package main

// version is the release that the provider reports. `npm version` copies it from package.json.
const version = "0.10.0"
