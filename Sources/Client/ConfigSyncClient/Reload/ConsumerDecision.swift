/// An error with which a consumer's function also decides when it gets the keys again.
package enum ConsumerDecision: Error, Equatable {
  /// The keys are neither accepted nor rejected yet. With nil, only a change is offered again.
  case postpone(retryAfter: Duration?)
  /// The keys are rejected. With nil, only a change is offered again.
  case reject(ConfigRejection, retryAfter: Duration?)

  /// Like `postpone`, but the keys don't count as in use even if they were accepted before. An obstacle is a
  /// health problem, for which the keys are not blamed.
  case withhold(obstacle: String?, retryAfter: Duration?)
}
