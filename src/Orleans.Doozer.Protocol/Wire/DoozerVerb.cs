namespace Orleans.Doozer.Protocol.Wire;

/// <summary>Verb numbers of the protocol; they travel as plain integers.</summary>
internal static class DoozerVerb
{
    internal const int Get = 1;
    internal const int Set = 2;
    internal const int Delete = 3;
    internal const int Revision = 5;
    internal const int Wait = 6;
    internal const int Nop = 7;
    internal const int Walk = 9;
    internal const int GetDirectory = 14;
    internal const int Stat = 16;
    internal const int Self = 20;
    internal const int Access = 99;

    /// <summary>Reports the node's status. This verb and the following ones extend the original Doozer protocol.</summary>
    internal const int Status = 1000;
    internal const int Transaction = 1001;
    internal const int Lease = 1002;
    internal const int Snapshot = 1003;
    internal const int Route = 1004;
    internal const int Read = 1005;
    internal const int Watch = 1006;
    internal const int Follow = 1007;
    internal const int History = 1008;
    internal const int Usage = 1009;
    internal const int Space = 1010;
}

/// <summary>Revision numbers that have a special meaning.</summary>
internal static class DoozerRevision
{
    internal const long Missing = 0;
    internal const long Directory = -2;

    /// <summary>Stands for the current revision on the command line.</summary>
    internal const long Current = -1;

    /// <summary>Matches any revision when passed as the expected revision of a write.</summary>
    internal const long Any = -1;
}

/// <summary>The kinds of READ request.</summary>
internal static class ReadKind
{
    internal const int File = 1;
    internal const int Stat = 2;
    internal const int Names = 3;
    internal const int Files = 4;
    internal const int Position = 5;
    internal const int RevisionAtTime = 6;
    internal const int Splits = 7;
}

/// <summary>The flags of a WAIT response, which specify the kind of change.</summary>
internal static class DoozerFlag
{
    internal const int Set = 4;
    internal const int Delete = 8;
}
