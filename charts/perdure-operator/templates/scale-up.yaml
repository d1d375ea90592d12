{{- define "perdure.scaleUpRules" }}
{{- if or (.Values.scaleUp).claims (.Values.scaleUp).settings }}
  - { apiGroups: [""], resources: [configmaps], verbs: [get, create, patch] }
  {{- if (.Values.scaleUp).claims }}
  # To keep a claim under another name, with a journal and a record.
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, create, patch, delete] }
  - { apiGroups: [""], resources: [configmaps], verbs: [list, update, delete] }
  {{- end }}
{{- end }}
{{- end }}
