apiVersion: v2
name: perdure-operator
description: Updates, shrinks and drains StatefulSets only as far as their data allow
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: ">=1.30.0-0"
