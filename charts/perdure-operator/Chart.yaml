apiVersion: v2
name: perdure-operator
description: Updates, shrinks and drains StatefulSets only as far as their data allow
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.30.0-0"
