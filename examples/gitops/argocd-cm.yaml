# Health checks for Argo CD. This is a patch, so that it keeps your other settings:
#   kubectl -n argocd patch configmap argocd-cm --type merge --patch-file argocd-cm.yaml
data:
  resource.customizations.health.perdure.dev_DataPolicy: &conditions |
    local status = obj.status or {}
    if status.observedGeneration == nil or status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "Waiting for the Perdure operator" }
    end
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local ready, stalled = conditions.Ready or {}, conditions.Stalled or {}
    if stalled.status == "True" then
      return { status = "Degraded", message = stalled.message }
    end
    if (obj.spec or {}).suspend or ready.reason == "Paused" or ready.reason == "ScaledToZero" then
      return { status = "Suspended", message = ready.message }
    end
    return { status = ready.status == "True" and "Healthy" or "Progressing", message = ready.message }

  resource.customizations.health.perdure.dev_BackupSchedule: *conditions
  resource.customizations.health.perdure.dev_Standby: *conditions

  # This replaces the built-in check for all StatefulSets. Those without a DataPolicy get the same verdicts as before.
  resource.customizations.health.apps_StatefulSet: |
    local function waiting(text)
      return { status = "Progressing", message = "Waiting for " .. text }
    end
    local status, strategy = obj.status or {}, obj.spec.updateStrategy or {}
    local wanted, existing = obj.spec.replicas or 1, status.replicas or 0
    local ready, updated = status.readyReplicas or 0, status.updatedReplicas or 0
    local observed = status.observedGeneration or 0
    if observed == 0 or observed < (obj.metadata.generation or 0) then
      return waiting("the StatefulSet controller")
    end
    if ready < wanted then
      return waiting("pods: " .. ready .. " of " .. wanted .. " are ready")
    end
    local isGated = (obj.metadata.annotations or {})["perdure.dev/partition"] ~= nil
    if isGated and existing > wanted then
      return waiting("the DataPolicy to scale down from " .. existing .. " to " .. wanted .. " pods")
    elseif isGated and updated < wanted then
      return waiting("the DataPolicy: " .. updated .. " of " .. wanted .. " pods are updated")
    elseif strategy.type == "RollingUpdate" and strategy.rollingUpdate ~= nil then
      local due = wanted - (strategy.rollingUpdate.partition or wanted)
      if updated < due then
        return waiting("the rollout: " .. updated .. " of " .. due .. " pods are updated")
      end
    elseif strategy.type ~= "OnDelete" and status.updateRevision ~= status.currentRevision then
      return waiting("the rollout: " .. updated .. " of " .. wanted .. " pods are updated")
    end
    return { status = "Healthy", message = ready .. " of " .. wanted .. " pods are ready" }
