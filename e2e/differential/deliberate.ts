/** Fields that describe Kafka's metadata log and its controller listener. */
export const QUORUM_STATE =
  /^DescribeQuorum .*\.(leaderEpoch|highWatermark|logEndOffset|last\w+Timestamp|listeners\.(name|port)): /

/**
 * The deliberate differences, under the names that docs/reference/compatibility.md explains. A pattern matches
 * `API[/variant] vN mutation path: ottla != kafka`.
 */
export const DELIBERATE: Readonly<Record<string, readonly RegExp[]>> = {
  'Kafka failures': [/ error: \S+ != (closed|silent|UNKNOWN_SERVER_ERROR)$/],
  'Missing features': [
    /^ApiVersions .* (apiKeys\.\d+|\w+Features\.(kraft|share|streams|eligible\.leader\.replicas)\.version): absent /,
    /^ApiVersions .* \w+Features\.metadata\.version\.\w+: 25 /,
    /^ListConfigResources v1 resourceTypes=empty configResources\.length: 4 != 5$/,
  ],
  DescribeQuorum: [QUORUM_STATE],
  'Config sets': [
    /^DescribeConfigs\/(broker|default|group) .*configurationKeys=(null|empty) results\.configs\./,
    /\.configs\.(flush\.messages\.value|min\.insync\.replicas\.configSource): /,
    /\.configs\.(errors\.deadletterqueue\.group\.enable|max\.decompressed\.message\.bytes|remote\.copy\.lag\.\w+): .* != absent$/,
    /^DescribeConfigs.* includeSynonyms=true .*\.synonyms\.length: 2 != 1$/,
    /^AlterConfigs\/(broker .*resourceName|default .*configs)=empty error: NONE != INVALID_CONFIG$/,
  ],
  'Unknown broker configs': [/AlterConfigs\/(broker|default) .*configs\.name=\w+ error: INVALID_REQUEST != NONE$/],
  'Repeated entries': [
    /^Describe(Configs|Producers|Transactions).*=repeated \S+\.length: 1 != 2$/,
    /^StreamsGroupDescribe .*=repeated groups\.length: 1 != 2$/,
    /^Produce .*=repeated error: INVALID_REQUEST != NONE$/,
  ],
  'Admin calls': [
    /^(\w+Topics|CreatePartitions|ElectLeaders|\w+PartitionReassignments) v\d timeoutMs=(min|-2|-1|0|1) /,
    /^CreateTopics(\/assigned .*| v7 validateOnly=true) topics\.topicId: "A+" != "set"$/,
  ],
  'Security off': [/^AlterUserScramCredentials .* error: SECURITY_DISABLED /],
  'Producer ids': [
    /^Produce\/producerId-(large|max|wrapping) .* error: INVALID_RECORD != NONE$/,
    /^WriteTxnMarkers .*\.producer(Id|Epoch)=(min|-2|-1|large|max) error: INVALID_REQUEST /,
  ],
  'Broker requests': [
    /^Fetch .* (replicaState\.)?replicaId=(0|1|large|max) (error: (INVALID_REQUEST|STALE_BROKER_EPOCH) |\S+currentLeader)/,
    /^Fetch .* clusterId=\w+ error: INCONSISTENT_CLUSTER_ID != NONE$/,
    /^AddPartitionsToTxn v[45] .*\.coordinatorEpoch: /,
    /^WriteTxnMarkers .*=(empty|repeated) markers\.length: /,
    /^(Read|Write)ShareGroupState /,
  ],
  'Share groups': [
    /^ShareFetch v\d maxWaitMs=(min|-2|-1|0|1) responses\.partitions\.(records|acquiredRecords\.length): /,
    /^ShareFetch v\d batchSize=(min|-2|-1|0) responses\.partitions\.acquiredRecords\.length: 1 != 2$/,
    /^ShareFetch v\d maxRecords=(min|-2|-1) responses\.length: 0 != 1$/,
    /^ShareGroupHeartbeat.*=(unknown|proto) .*assignment\.topicPartitions\.length: 1 != 0$/,
    /^AlterShareGroupOffsets .*\.lag: 0 != -4$/,
    /^AlterShareGroupOffsets .*startOffset=(min|-2|large|max) error: INVALID_REQUEST != NONE$/,
  ],
  'Streams groups': [
    /^StreamsGroupDescribe .*Topics\.partitions: 1 != 0$/,
    /^StreamsGroupHeartbeat.* endpointInformationEpoch: /,
    /^StreamsGroupHeartbeat\/second .* partitionsByUserEndpoint\.length: 1 != 2$/,
    /^StreamsGroupHeartbeat.* (endpointInformationEpoch|userEndpoint)\S+ partitionsByUserEndpoint: .* != null$/,
    /^StreamsGroupHeartbeat\/member v\d activeTasks\S*=empty \w+Tasks: .* != null$/,
    /^StreamsGroupHeartbeat.*(Id|host|clientTags\.\w+)=long error: (INVALID_REQUEST|STREAMS_INVALID_TOPOLOGY) /,
    /^StreamsGroupHeartbeat .*copartitionGroups\.sourceTopicRegex\S+ error: STREAMS_INVALID_TOPOLOGY != NONE$/,
  ],
  'Coordinator state': [
    /^ConsumerGroup.*(member|group|assignment)Epoch: (1 != 2|2 != 3)$/,
    /^ConsumerGroupHeartbeat\/member v\d memberEpoch=1 error: NONE != FENCED_MEMBER_EPOCH$/,
    /^DescribeLogDirs v\d topics=null \S+\.partitionSize: /,
  ],
}

export function isDeliberate(difference: string): boolean {
  return Object.values(DELIBERATE).some((patterns) => patterns.some((pattern) => pattern.test(difference)))
}
