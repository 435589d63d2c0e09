package main

// version is the release that the provider reports. `npm version` copies it from package.json.
const version = "0.9.0"
