apiVersion: v2
name: meridian
description: Meridian, a distributed SQL database in the style of Spanner
version: 0.3.0
appVersion: "0.3.0"
kubeVersion: ">=1.30.0-0"
