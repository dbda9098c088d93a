import Compiler
import GitSource
import Reconciler
import RecordModel

/// The reviews that an open pull request lacks, and the reasons why its approvals don't count.
struct MissingReview {
  /// Limit of the owners that the text names for one need.
  private static let namedOwners: Int = 8

  private(set) var unmet: [ReviewNeed]
  /// The reasons, most important first.
  var remarks: [String] = []
  private let opener: Account?

  /// Creates the wait of a pull request whose approvals are unknown.
  init(for needs: [ReviewNeed], opener: Account?) {
    unmet = needs
    self.opener = opener
  }

  /// - Parameter isOwner: returns true if a user is one of some owners, or in one of their teams.
  init(
    for needs: [ReviewNeed], opener: Account?,
    reviews: [Account: Result<PullRequestApproval, ApprovalLapse>],
    isOwner: (Account, [Account]) -> Bool
  ) {
    let unmet = needs.filter { need in
      !reviews.contains { account, review in
        guard case .success(let approval) = review else { return false }
        return approval.covers(need.approval) && isOwner(account, need.owners)
      }
    }
    self.init(for: unmet, opener: opener)
    var others: [String] = []
    for (account, review) in reviews.sorted(by: { $0.key < $1.key }) {
      let isAwaited = isOwner(account, unmet.flatMap(\.owners))
      switch review {
      case .failure(let lapse) where isAwaited: remarks.append("\(account) \(lapse.text)")
      // The trailer that needs the review came later.
      case .success where isAwaited: remarks.append("\(account) \(ApprovalLapse.edited.text)")
      case .success where !isOwner(account, needs.flatMap(\.owners)):
        others.append("\(account) approved, but is not an owner")
      default: break
      }
    }
    remarks += others
  }

  /// Returns the description of the pending status.
  ///
  /// - Parameter warning: comes first, because the reviewer must see it before approving.
  func text(after warning: String?) -> String {
    let start = warning.map { [$0] } ?? []
    let usual = start + [request] + remarks
    // Providers cut the description, and a long list of owners must not hide the reason.
    let fits =
      usual.prefix(start.count + 2).joined(separator: "; ").utf16.count
      <= StatusAddress.descriptionLength
    return (fits ? usual : start + remarks.prefix(1) + [request] + remarks.dropFirst())
      .joined(separator: "; ")
  }

  private var request: String {
    let groups = ReviewNeed.byOwners(unmet)
    if let own = groups.first(where: { $0.owners.allSatisfy { $0 == opener } }) {
      return "waiting for a review, but only the opener owns \(Self.extent(of: own)), "
        + "so someone else must open the pull request"
    }
    let phrases = groups.map { need in
      let owners = need.owners.filter { $0 != opener }
      return "by " + owners.prefix(Self.namedOwners).map(\.description).joined(separator: " or ")
        + (owners.count > Self.namedOwners ? " or another owner" : "")
        + ": \(Self.extent(of: need))"
    }
    return "waiting for a review " + phrases.joined(separator: ", and ")
  }

  /// Returns the subjects of a need, such as "3 keys". They follow the owners, whose names have no colon.
  private static func extent(of need: ReviewNeed) -> Substring {
    ReviewNeed.summary(of: [need]).drop { $0 != ":" }.dropFirst(2)
  }
}
