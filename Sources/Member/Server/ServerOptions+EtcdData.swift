import Foundation

extension ServerOptions {
  /// Throws if the data directory is etcd's. A member would begin an empty cluster beside those files, and serve it
  /// without permissions.
  func checkIsNotOfEtcd() throws {
    func exists(_ name: String) -> Bool { access("\(dataDirectory)/\(name)", F_OK) == 0 }
    guard exists("member/snap/db"), !exists("state") else { return }
    throw OptionsError(
      "\(dataDirectory) is a data directory of etcd, which a member can't read; nothing was changed. Take a backup by "
        + "'etcdctl snapshot save', and make a new directory of it by 'configsync snapshot restore'"
    )
  }
}
