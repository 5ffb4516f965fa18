"""The Kubernetes keys that are applied or irrelevant. Any other key makes a workload unknown."""

from splitbrain.configuration.platforms.declarations import KnownKeys

OBJECT = KnownKeys("apiVersion kind", "", "metadata spec", "status")
DATA = KnownKeys("apiVersion kind", "", "binaryData data metadata stringData", "immutable type")
WORKLOAD = KnownKeys(
    scalars="parallelism replicas serviceName",
    lists="volumeClaimTemplates",
    mappings="jobTemplate ordinals template",
    irrelevant="""activeDeadlineSeconds backoffLimit backoffLimitPerIndex completionMode completions
        concurrencyPolicy failedJobsHistoryLimit manualSelector maxFailedIndexes minReadySeconds
        paused persistentVolumeClaimRetentionPolicy podFailurePolicy podManagementPolicy
        podReplacementPolicy progressDeadlineSeconds revisionHistoryLimit schedule selector
        startingDeadlineSeconds strategy successPolicy successfulJobsHistoryLimit suspend
        templateGeneration test timeZone triggers ttlSecondsAfterFinished updateStrategy""",
)
TEMPLATE = KnownKeys(mappings="metadata spec")
POD = KnownKeys(
    scalars="hostNetwork hostname nodeName restartPolicy setHostnameAsFQDN subdomain",
    lists="containers initContainers volumes",
    mappings="affinity nodeSelector",
    irrelevant="""activeDeadlineSeconds automountServiceAccountToken dnsConfig dnsPolicy
        enableServiceLinks hostAliases hostIPC hostPID hostUsers imagePullSecrets os overhead
        preemptionPolicy priority priorityClassName readinessGates resourceClaims resources
        runtimeClassName schedulerName schedulingGates securityContext serviceAccount
        serviceAccountName shareProcessNamespace terminationGracePeriodSeconds tolerations
        topologySpreadConstraints""",
)
CONTAINER = KnownKeys(
    scalars="image name restartPolicy workingDir",
    lists="args command env envFrom volumeMounts",
    mappings="lifecycle livenessProbe readinessProbe startupProbe",
    irrelevant="""imagePullPolicy ports resizePolicy resources restartPolicyRules securityContext
        stdin stdinOnce terminationMessagePath terminationMessagePolicy tty volumeDevices""",
)
VARIABLE = KnownKeys("name value", "", "valueFrom")
ENV_FROM = KnownKeys("prefix", "", "configMapRef secretRef")
MOUNT = KnownKeys(
    "mountPath name subPath subPathExpr", irrelevant="mountPropagation readOnly recursiveReadOnly"
)
PROJECTION = KnownKeys("name optional secretName", "items", irrelevant="defaultMode")
KUSTOMIZATION = KnownKeys(
    scalars="namePrefix nameSuffix namespace",
    lists="""bases components configMapGenerator images labels patches patchesJson6902
        patchesStrategicMerge replicas resources secretGenerator""",
    mappings="commonAnnotations commonLabels generatorOptions",
    irrelevant="apiVersion buildMetadata kind metadata sortOptions",
)
GENERATOR = KnownKeys("behavior env name namespace", "envs files literals", "options", "type")
IMAGE = KnownKeys("digest name newName newTag")
LABELS = KnownKeys("includeSelectors includeTemplates", "", "pairs")
PATCH = KnownKeys("patch path", "", "target")
REPLICAS = KnownKeys("count name")
TARGET = KnownKeys("annotationSelector group kind labelSelector name namespace version")
