"""fill DIRECTORY SEED: writes files of every kind. list DIRECTORY: prints all that can be known about each, as JSON."""
import hashlib, json, os, random, stat, struct, sys


def fill(seed):
    draw = random.Random(seed)
    os.makedirs('uploads/deep/' + 'long-name-' * 15)
    os.makedirs('private')
    os.makedirs('empty')
    names = ['uploads/a.png', 'uploads/with space', 'uploads/new\nline', 'uploads/größe', '-rf', 'private/key', 'uploads/*']
    for name in [os.fsencode(each) for each in names] + [b'uploads/latin-\xe9']:
        with open(name, 'wb') as file:
            file.write(draw.randbytes(draw.randrange(1, 200_000)))
        os.chown(name, draw.randrange(1, 60000), draw.randrange(1, 60000))
    open('zero', 'w').close()
    with open('sparse', 'wb') as file:
        file.seek(24 << 20)
        file.write(seed.encode())
        file.truncate(32 << 20)
    os.link('uploads/a.png', 'hard-link')
    os.symlink('uploads/a.png', 'link')
    os.symlink('/etc', 'outside')
    os.lchown('link', 7, 8)
    os.mkfifo('fifo')
    os.chmod('private/key', 0o400)
    os.chmod('-rf', 0o4755)
    os.setxattr('uploads/a.png', 'user.binary', b'\0\n=\xff' + seed.encode())
    os.setxattr('uploads', 'user.on-directory', b'yes')
    acl = [(1, 6, -1), (2, 4, 1234), (4, 0, -1), (0x10, 4, -1), (0x20, 0, -1)]
    os.setxattr('zero', 'system.posix_acl_access', struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *each) for each in acl))
    os.chown('private', 1000, 2000)
    os.chmod('private', 0o2700)
    os.chown('.', 1000, 1000)
    os.chmod('.', 0o2770)
    os.utime('uploads/a.png', ns=(0, 1_234_567_890_123_456_789))


def describe():
    found, inodes = {}, {}
    paths = ['.'] + [os.path.join(top, name) for top, folders, files in os.walk('.') for name in folders + files]
    # An empty lost+found belongs to the file system.
    for path in sorted(set(paths) - {'./lost+found'}):
        status = os.lstat(path)
        entry = [oct(status.st_mode), status.st_uid, status.st_gid, str(status.st_mtime_ns)]
        entry.append({name: os.getxattr(path, name, follow_symlinks=False).hex() for name in os.listxattr(path, follow_symlinks=False)})
        if stat.S_ISLNK(status.st_mode):
            entry.append(os.readlink(path))
        if stat.S_ISREG(status.st_mode):
            with open(path, 'rb') as file:
                entry.append(hashlib.sha256(file.read()).hexdigest())
            entry += [inodes.setdefault(status.st_ino, path), 'sparse' if status.st_blocks * 1024 < status.st_size else 'dense']
        found[path] = entry
    print(json.dumps(found))


os.chdir(sys.argv[2])
fill(sys.argv[3]) if sys.argv[1] == 'fill' else describe()
